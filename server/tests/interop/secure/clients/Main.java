package clients;

import interop.Suite;

/** Runs the Java part of the secure suite; arguments are words of test names. */
public final class Main {
    private Main() {}

    public static void main(String[] words) throws InterruptedException {
        Suite suite = new Suite("java");
        Kafka.register(suite);
        Hadoop.register(suite);
        Logins.register(suite);
        Schemes.register(suite);
        suite.runAndExit(8, words);
    }
}
