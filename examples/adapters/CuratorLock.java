// apt-get install libcurator-recipes-java; javac -cp '/usr/share/java/*' CuratorLock.java
// lockstep live zookeeper --adapter "java -cp '.:/usr/share/java/*' CuratorLock SUSPENDED LOST"
import java.util.*;
import org.apache.curator.framework.*;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.retry.ExponentialBackoffRetry;

/** The arguments are the states of the connection at which the holder stops. */
public class CuratorLock {
    public static void main(String[] stopAt) throws Exception {
        Map<String, String> env = System.getenv();
        int ttl = Integer.parseInt(env.get("LOCK_TTL_MS"));
        CuratorFramework client = CuratorFrameworkFactory.newClient(
                env.get("LOCK_SERVERS"), ttl, ttl, new ExponentialBackoffRetry(100, 3));
        client.getConnectionStateListenable().addListener((ignored, state) -> {
            if (List.of(stopAt).contains(state.name())) System.out.println("lockstep: lost");
        });
        client.start();
        client.blockUntilConnected();
        InterProcessMutex lock = new InterProcessMutex(client, "/" + env.get("LOCK_NAME"));
        System.out.println("lockstep: ready");
        for (Scanner in = new Scanner(System.in); in.hasNextLine();) {
            String verb = in.nextLine(), answer = "ok";
            try {
                if (verb.equals("acquire")) lock.acquire();
                else if (!lock.isOwnedByCurrentThread()) answer = "no";
                else if (verb.equals("release")) lock.release();
            } catch (Exception error) {
                answer = "unknown " + error;
            }
            System.out.println("lockstep: " + verb + " " + answer);
        }
    }
}
