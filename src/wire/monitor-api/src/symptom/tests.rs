use std::collections::BTreeSet;

use jetstream_api::ErrorCode;

use super::{NextReport, RecentCount, Symptom, SymptomHistory, SymptomReport, shown_subject, without_quoted};

#[test]
fn each_reason_has_its_own_label_and_each_finding_has_advice() {
    let mut labels = BTreeSet::new();
    for symptom in Symptom::ALL {
        let report = symptom.report(Vec::new());
        assert!(labels.insert(report.reason.clone()), "{symptom:?}");
        assert_eq!(report.advice.is_empty(), report.notice.or(report.warning).is_none(), "{symptom:?}");
        assert_eq!(serde_json::from_value::<SymptomReport>(serde_json::json!(report)).expect("it reads back"), report);
    }
    let newer: SymptomReport = serde_json::from_str(r#"{"next": "stream rm"}"#).expect("unknown names are tolerated");
    assert_eq!(newer.next, NextReport::Log);
}

#[test]
fn a_history_forgets_what_is_older_than_its_span() {
    let mut history = SymptomHistory::default();
    for (second, count) in [(5, 2), (6, 7), (70, 1)] {
        history.add(second, count);
    }
    assert_eq!(history.recent(599), RecentCount { count: 10, seconds: 3, peak: 7 });
    assert_eq!(history.recent(600), RecentCount { count: 1, seconds: 1, peak: 1 });
    history.add(605, 3);
    assert_eq!(history.recent(660), RecentCount { count: 3, seconds: 1, peak: 3 });
}

#[test]
fn the_ordinary_errors_of_applications_are_no_findings() {
    let is_normal = |symptom: Symptom| symptom.report(Vec::new()).advice.is_empty();
    for code in [ErrorCode::StreamNotFound, ErrorCode::NoMessageFound, ErrorCode::StreamNameExist] {
        assert!(is_normal(Symptom::of_api_error("$JS.API.STREAM.INFO.S", &code.error())), "{code:?}");
    }
    let full = |text| Symptom::of_rejected_publish(&ErrorCode::StreamStoreFailed.because(text));
    assert!(is_normal(Symptom::of_rejected_publish(&ErrorCode::StreamWrongLastSequence.error())));
    assert!(is_normal(full("maximum messages per subject exceeded")));
    assert_eq!(full("maximum messages exceeded"), Symptom::StreamFull);
    assert_eq!(full("input/output error"), Symptom::PublishFailed);
    let of_creation = |code: ErrorCode| Symptom::of_api_error("$JS.API.CONSUMER.CREATE.S.c", &code.error());
    assert_eq!(of_creation(ErrorCode::MaximumConsumersLimit), Symptom::ApiLimit);
    assert_eq!(of_creation(ErrorCode::StreamNotFound), Symptom::StreamMissing);
    assert_eq!(
        Symptom::of_api_error("$JS.API.STREAM.CREATE.S", &ErrorCode::ClusterNoPeers.error()),
        Symptom::NoPlacement
    );
}

#[test]
fn examples_have_no_subjects_of_messages() {
    for (subject, shown) in [
        ("patients.smith", "a subject of the account"),
        ("$KV.users.smith", "$KV.users.>"),
        ("$JS.API.DIRECT.GET.KV_users.$KV.users.smith", "$JS.API.DIRECT.GET.KV_users.>"),
        ("$JS.API.CONSUMER.CREATE.S.c.patients.smith", "$JS.API.CONSUMER.CREATE.S.c.>"),
        ("$JS.API.CONSUMER.MSG.NEXT.S.c", "$JS.API.CONSUMER.MSG.NEXT.S.c"),
        ("$JS.ACK.S.c.1.2.3.4.5", "$JS.ACK.S.c.>"),
        ("$JS.ACK._.hash.S.c.1.2.3.4.5", "$JS.ACK._.hash.S.c.>"),
    ] {
        assert_eq!(shown_subject(subject.as_bytes()), shown);
    }
    assert_eq!(without_quoted(r#"to "a\"b" or "c"#), r#"to "..." or "...""#);
}
