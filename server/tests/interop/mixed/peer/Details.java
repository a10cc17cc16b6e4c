package peer;

/** The payload of a service instance. */
public final class Details {
    public String zone;
}
