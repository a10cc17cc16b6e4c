package applications;

import java.io.PrintStream;
import java.io.Reader;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Properties;
import java.util.Scanner;

/** The protocol of application.py, for the drivers in Java. A driver adds no setting that concerns the ensemble. */
abstract class Driver {
    abstract void start() throws Exception;

    abstract void work(String item) throws Exception;

    final void serve() {
        PrintStream replies = System.out;
        System.setOut(System.err);
        try {
            start();
            Scanner items = new Scanner(System.in);
            while (items.hasNextLine()) {
                replies.println(attempt(items.nextLine()));
            }
        } catch (Throwable error) {
            error.printStackTrace();
            Runtime.getRuntime().halt(1);
        }
        Runtime.getRuntime().halt(0);
    }

    private String attempt(String item) {
        try {
            work(item);
            return "ok";
        } catch (Exception error) {
            error.printStackTrace();
            return error.toString().replace('\n', ' ');
        }
    }

    /** Ends the driver on a wrong result, which a retry must not hide. */
    static void equal(Object got, Object want) {
        if (!want.equals(got)) {
            throw new AssertionError("got " + got + ", want " + want);
        }
    }

    static Properties load(String file) throws Exception {
        Properties properties = new Properties();
        try (Reader reader = Files.newBufferedReader(Path.of(file))) {
            properties.load(reader);
        }
        return properties;
    }

    static String uri(String file) {
        return Path.of(file).toUri().toString();
    }

    static int freePort() throws Exception {
        try (ServerSocket socket = new ServerSocket(0)) {
            return socket.getLocalPort();
        }
    }
}
