package recipes;

import static interop.Check.await;
import static interop.Check.eventually;
import static interop.Check.that;

import interop.Check;
import interop.Scope;
import interop.Suite;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.recipes.barriers.DistributedBarrier;
import org.apache.curator.framework.recipes.barriers.DistributedDoubleBarrier;

/** Barriers. */
final class Barriers {
    private Barriers() {}

    static void register(Suite suite) {
        suite.test("barrier", Barriers::barrier);
        suite.test("double_barrier", Barriers::doubleBarrier);
    }

    private static void barrier(Scope scope) throws Exception {
        DistributedBarrier gate = new DistributedBarrier(Curator.withRoot(scope), scope.root + "/barrier");
        gate.setBarrier();
        List<CompletableFuture<Boolean>> waiting = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            DistributedBarrier mine = new DistributedBarrier(Curator.connect(scope), scope.root + "/barrier");
            that(!mine.waitOnBarrier(100, TimeUnit.MILLISECONDS), "a closed barrier");
            waiting.add(Check.spawn(() -> mine.waitOnBarrier(Check.WAIT_SECONDS, TimeUnit.SECONDS)));
        }
        gate.removeBarrier();
        for (CompletableFuture<Boolean> one : waiting) {
            that(await(one), "an open barrier");
        }
    }

    private static void doubleBarrier(Scope scope) throws Exception {
        CuratorFramework first = Curator.withRoot(scope);
        String path = scope.root + "/double";
        List<DistributedDoubleBarrier> members = new ArrayList<>();
        List<CompletableFuture<Boolean>> entering = new ArrayList<>();
        for (int i = 0; i < 4; i++) {
            DistributedDoubleBarrier member = new DistributedDoubleBarrier(Curator.connect(scope), path, 4);
            members.add(member);
            entering.add(Check.spawn(() -> member.enter(Check.WAIT_SECONDS, TimeUnit.SECONDS)));
            if (entering.size() == 3) {
                eventually(() -> Curator.childCount(first, path) == 3, "three wait");
                that(entering.stream().noneMatch(CompletableFuture::isDone), "no member enters before the last");
            }
        }
        for (CompletableFuture<Boolean> entered : entering) {
            that(await(entered), "enter");
        }
        eventually(() -> Curator.childCount(first, path) == 5, "the nodes of four members, and the ready node");

        // Curator's leave may return while one other member's node remains, so two members stay to hold the barrier.
        List<CompletableFuture<Boolean>> leaving = new ArrayList<>();
        for (DistributedDoubleBarrier member : members) {
            leaving.add(Check.spawn(() -> member.leave(Check.WAIT_SECONDS, TimeUnit.SECONDS)));
            if (leaving.size() == 2) {
                eventually(() -> Curator.childCount(first, path) < 5, "a member has deleted its node");
                that(leaving.stream().noneMatch(CompletableFuture::isDone), "no member leaves while two stay");
            }
        }
        for (CompletableFuture<Boolean> left : leaving) {
            that(await(left), "leave");
        }
    }
}
