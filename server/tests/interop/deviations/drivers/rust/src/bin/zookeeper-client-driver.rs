//! The driver for the crate zookeeper-client.

use std::sync::LazyLock;
use std::time::Duration;
use tokio::runtime::Runtime;
use zookeeper_client::{Client, Error};

static RUNTIME: LazyLock<Runtime> = LazyLock::new(|| Runtime::new().unwrap());

struct Session(Client);

fn describe(error: Error) -> String {
    match error {
        // The crate passes the reason why it has dropped a connection to the requests that were waiting.
        Error::ConnectionLoss | Error::Custom(_) | Error::UnexpectedError(_) => "-4".into(),
        Error::BadArguments(_) => "-8".into(),
        Error::AuthFailed => "-115".into(),
        Error::NotReadOnly => "-119".into(),
        Error::QuotaExceeded => "-125".into(),
        Error::Throttled => "-127".into(),
        Error::UnexpectedErrorCode(_) => "unknown".into(),
        other => other.to_string(),
    }
}

impl Session {
    async fn call(&self, verb: &str, argument: &str, data: &[u8]) -> Result<Vec<u8>, Error> {
        match verb {
            "get" => return Ok(self.0.get_data(argument).await?.0),
            "watch" => _ = self.0.get_and_watch_data(argument).await?.2.changed().await,
            "set" => _ = self.0.set_data(argument, data, None).await?,
            "auth" => self.0.auth("digest", argument.as_bytes()).await?,
            _ => {
                let mut multi = self.0.new_multi_writer();
                multi.add_set_data(argument, data, None)?;
                multi.commit().await?;
            }
        }
        Ok(Vec::new())
    }
}

impl drivers::Session for Session {
    fn connect(address: &str, timeout: Duration) -> Result<Self, String> {
        RUNTIME.block_on(Client::connector().with_session_timeout(timeout).connect(address)).map(Session).map_err(describe)
    }

    fn execute(&self, verb: &str, argument: &str, data: Vec<u8>) -> Result<Vec<u8>, String> {
        RUNTIME.block_on(self.call(verb, argument, &data)).map_err(describe)
    }
}

fn main() {
    drivers::serve::<Session>()
}
