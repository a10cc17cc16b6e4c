package peer;

import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.logging.LogManager;

/** Runs Curator participants on behalf of the Go tests, until standard input ends. process_test.go describes the protocol. */
public final class Main {
    private Main() {}

    public static void main(String[] unused) throws Exception {
        LogManager.getLogManager().reset(); // Closing a recipe after its session would log a stack trace.
        Map<String, Participant> participants = new HashMap<>();
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = in.readLine()) != null; ) {
            String[] words = line.split(" ");
            String tag = words[0];
            String[] command = Arrays.copyOfRange(words, 2, words.length);
            if (command[0].equals("close")) {
                Participant participant = participants.remove(words[1]);
                new Thread(() -> reply(tag, participant::close)).start();
            } else {
                Participant participant = participants.computeIfAbsent(words[1], name -> new Participant());
                participant.thread.execute(() -> reply(tag, () -> participant.run(command)));
            }
        }
        System.exit(0);
    }

    private static void reply(String tag, Callable<String> command) {
        try {
            System.out.println(tag + " ok " + command.call());
        } catch (Throwable e) {
            System.out.println(tag + " error " + e.toString().replace('\n', ' '));
        }
    }
}
