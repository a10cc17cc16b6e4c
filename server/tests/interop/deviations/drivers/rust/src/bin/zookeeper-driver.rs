//! The driver for the crate zookeeper.

use std::time::Duration;
use zookeeper::{WatchedEvent, ZkError, ZooKeeper};

struct Session(ZooKeeper);

fn describe(error: ZkError) -> String {
    match error {
        ZkError::Unimplemented => "unknown".into(), // the crate reports every code that it does not know as this one
        _ => (error as i32).to_string(),
    }
}

impl drivers::Session for Session {
    fn connect(address: &str, timeout: Duration) -> Result<Self, String> {
        ZooKeeper::connect(address, timeout, |_: WatchedEvent| {}).map(Session).map_err(describe)
    }

    fn execute(&self, verb: &str, argument: &str, data: Vec<u8>) -> Result<Vec<u8>, String> {
        match verb {
            "get" => self.0.get_data(argument, false).map(|(value, _)| value),
            "set" => self.0.set_data(argument, data, None).map(|_| Vec::new()),
            "auth" => self.0.add_auth("digest", argument.into()).map(|_| Vec::new()),
            _ => return Err("unsupported".into()),
        }
        .map_err(describe)
    }
}

fn main() {
    drivers::serve::<Session>()
}
