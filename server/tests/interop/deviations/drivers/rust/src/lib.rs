//! The part of the drivers that both crates share. server/tests/interop/deviations/libraries.py describes the protocol.

use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// A session of one library. An error is the text that follows the word "error".
pub trait Session: Send + Sync + Sized + 'static {
    fn connect(address: &str, timeout: Duration) -> Result<Self, String>;
    fn execute(&self, verb: &str, argument: &str, data: Vec<u8>) -> Result<Vec<u8>, String>;
}

/// Executes each command on a thread of its own, until the input ends.
pub fn serve<S: Session>() {
    let sessions = Arc::new(Mutex::new(HashMap::<String, Arc<S>>::new()));
    for line in std::io::stdin().lines().map_while(Result::ok) {
        let sessions = sessions.clone();
        std::thread::spawn(move || {
            let [key, verb, name, argument, number] = line.split(' ').collect::<Vec<_>>()[..] else { panic!("invalid command {line}") };
            let number: usize = number.parse().unwrap();
            let result = if verb == "connect" {
                S::connect(argument, Duration::from_millis(number as u64)).map(|session| {
                    sessions.lock().unwrap().insert(name.into(), Arc::new(session));
                    Vec::new()
                })
            } else {
                let session = sessions.lock().unwrap()[name].clone();
                session.execute(verb, argument, vec![0; number])
            };
            match result {
                Ok(value) => println!("{key} ok {}", value.escape_ascii()),
                Err(error) => println!("{key} error {error}"),
            }
        });
    }
    std::process::exit(0); // dropping a session would wait for its server
}
