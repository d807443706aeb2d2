//! The key exchange `X25519MLKEM768`, which ring lacks. It stays secret as long as one of X25519 and ML-KEM is not broken.
//!
//! | | ML-KEM-768 | then X25519 |
//! |---|---|---|
//! | the client's share | its public key, 1,184 bytes | 32 bytes |
//! | the server's share | the ciphertext, 1,088 bytes | 32 bytes |
//! | the secret | 32 bytes | 32 bytes |
//!
//! nats-server offers this exchange first. `aws-lc-rs` has it, but would add a large C library to every cold build. So
//! we maintain the code that joins ring's X25519 with `libcrux-ml-kem`, and test its handshake with nats-server.
//!
//! Source: draft-ietf-tls-ecdhe-mlkem, section 4; FIPS 203, section 7.2.

use libcrux_ml_kem::mlkem768::{self, MlKem768Ciphertext, MlKem768PrivateKey, MlKem768PublicKey};
use ring::rand::{SecureRandom, SystemRandom};
use rustls::crypto::ring::kx_group::X25519;
use rustls::crypto::{ActiveKeyExchange, CompletedKeyExchange, SharedSecret, SupportedKxGroup};
use rustls::{Error, NamedGroup, PeerMisbehaved, ProtocolVersion};

/// The group, for TLS 1.3 only.
pub static X25519_MLKEM768: &dyn SupportedKxGroup = &Hybrid;

const X25519_BYTES: usize = 32;

#[derive(Debug)]
struct Hybrid;

impl SupportedKxGroup for Hybrid {
    fn start(&self) -> Result<Box<dyn ActiveKeyExchange>, Error> {
        let curve = X25519.start()?;
        let (key, public) = mlkem768::generate_key_pair(random()?).into_parts();
        Ok(Box::new(Offered { share: [public.as_slice(), curve.pub_key()].concat(), curve, key }))
    }

    fn start_and_complete(&self, share: &[u8]) -> Result<CompletedKeyExchange, Error> {
        let (public, point) = split::<MlKem768PublicKey>(share)?;
        if !mlkem768::validate_public_key(&public) {
            return Err(PeerMisbehaved::InvalidKeyShare.into());
        }
        let curve = X25519.start_and_complete(point)?;
        let (ciphertext, secret) = mlkem768::encapsulate(&public, random()?);
        Ok(CompletedKeyExchange {
            group: self.name(),
            pub_key: [ciphertext.as_slice(), &curve.pub_key[..]].concat(),
            secret: [&secret, curve.secret.secret_bytes()].concat().into(),
        })
    }

    fn name(&self) -> NamedGroup {
        NamedGroup::X25519MLKEM768
    }

    fn usable_for_version(&self, version: ProtocolVersion) -> bool {
        version == ProtocolVersion::TLSv1_3
    }
}

/// A client's exchange that waits for the server's share.
struct Offered {
    share: Vec<u8>,
    curve: Box<dyn ActiveKeyExchange>,
    key: MlKem768PrivateKey,
}

impl ActiveKeyExchange for Offered {
    fn complete(self: Box<Self>, share: &[u8]) -> Result<SharedSecret, Error> {
        let (ciphertext, point) = split::<MlKem768Ciphertext>(share)?;
        let secret = mlkem768::decapsulate(&self.key, &ciphertext);
        Ok([&secret, self.curve.complete(point)?.secret_bytes()].concat().into())
    }

    /// Offers X25519 alone as well, so that an older server needs no second round trip.
    fn hybrid_component(&self) -> Option<(NamedGroup, &[u8])> {
        Some((self.curve.group(), self.curve.pub_key()))
    }

    fn complete_hybrid_component(self: Box<Self>, point: &[u8]) -> Result<SharedSecret, Error> {
        self.curve.complete(point)
    }

    fn pub_key(&self) -> &[u8] {
        &self.share
    }

    fn group(&self) -> NamedGroup {
        Hybrid.name()
    }
}

/// Returns the parts of a share for ML-KEM and for X25519.
fn split<'a, T: TryFrom<&'a [u8]>>(share: &'a [u8]) -> Result<(T, &'a [u8]), Error> {
    let parts = share.split_last_chunk::<X25519_BYTES>();
    let parts = parts.and_then(|(first, point)| Some((T::try_from(first).ok()?, &point[..])));
    parts.ok_or_else(|| PeerMisbehaved::InvalidKeyShare.into())
}

fn random<const N: usize>() -> Result<[u8; N], Error> {
    let mut bytes = [0; N];
    SystemRandom::new().fill(&mut bytes).map_err(|_| Error::FailedToGetRandomBytes)?;
    Ok(bytes)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_sides_get_the_same_secret() {
        let client = Hybrid.start().expect("random numbers");
        let server = Hybrid.start_and_complete(client.pub_key()).expect("a valid share");
        assert_eq!(
            (client.pub_key().len(), server.pub_key.len(), server.secret.secret_bytes().len()),
            (1216, 1120, 64)
        );
        assert_eq!(
            client.complete(&server.pub_key).expect("a valid share").secret_bytes(),
            server.secret.secret_bytes()
        );
    }

    #[test]
    fn shares_of_another_length_or_with_invalid_keys_are_rejected() {
        let start = || Hybrid.start().expect("random numbers");
        let share = start().pub_key().to_vec();
        let (key, point) = share.split_at(1184);
        let invalid = [[&[0xff; 1184][..], point].concat(), [key, &[0; 32]].concat(), [&share[..], &[0]].concat()];
        for share in invalid.iter().map(Vec::as_slice).chain([&[][..], point, key]) {
            assert!(Hybrid.start_and_complete(share).is_err() && start().complete(share).is_err());
        }
    }
}
