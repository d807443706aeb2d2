//! The accounts that a configuration leads to, found without a running resolver. Nothing here writes or fetches a JWT.

use std::sync::Arc;

use account::{TrustedAccount, TrustedAccounts, TrustedOperators};
use options::{Options, ResolverOptions};

/// The account with this key in `resolver_preload` or in the directory of the resolver, whichever was issued later.
pub(crate) fn configured_account(options: &Options, key: &str) -> Option<TrustedAccount> {
    let operator = &options.operator;
    let operators = TrustedOperators::new(&operator.tokens).ok()?.with_keys(&operator.trusted_keys);
    let mut tokens = Vec::from_iter(operator.preload.get(key).cloned());
    if let Some(ResolverOptions::Folder(folder)) = &operator.resolver {
        tokens.extend(super::directory::read_file(&folder.dir, key));
    }
    let accounts = tokens.iter().filter_map(|token| operators.verify_existing(token).ok());
    accounts.filter(|account| account.key().as_str() == key).max_by_key(|account| account.claims.issued_at)
}

/// What a reload would make of the `loaded` accounts. Returns `None` if the resolver would read them from elsewhere.
pub(crate) fn accounts_after_reload(loaded: &TrustedAccounts, old: &Options, new: &Options) -> Option<TrustedAccounts> {
    if !matches!(new.operator.resolver, None | Some(ResolverOptions::Memory)) {
        return None;
    }
    let mut accounts = loaded.clone();
    for key in loaded.keys() {
        let entry = new.operator.preload.get(key.as_str());
        if entry == old.operator.preload.get(key.as_str()) {
            continue;
        }
        if entry.is_none() {
            accounts.remove(key);
        } else if let Some(account) = configured_account(new, key.as_str())
            && loaded.get(key).is_none_or(|own| own.claims.issued_at <= account.claims.issued_at)
        {
            accounts.insert(key.clone(), Arc::new(account));
        }
    }
    Some(accounts)
}
