// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.owner;

import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.HexFormat;
import org.apache.kafka.common.security.scram.ScramCredential;

/**
 * The requests of {@code tailrace apply} that Kafka does not have. They are config requests for a resource type of their own,
 * and the resource's name selects the subject. While a node runs an earlier release, they fail with UNSUPPORTED_VERSION, or
 * at that node with INVALID_REQUEST.
 */
public final class OwnerProtocol {

    public static final byte RESOURCE_TYPE = 111;

    /**
     * Maps {@link ObjectName#key} to {@link Ownership#text}, for the objects that the client may see. The keys of a
     * DescribeConfigs request name owners, and it fails if the client may not see one of their objects.
     * In a change, each value has the expected text,
     * {@link #ARROW} and the new text; an empty text stands for no owner.
     */
    public static final String OWNERS = "owners";

    public static final String ARROW = " -> ";

    /** The values that the topic in the first key would have without settings of its own. */
    public static final String DEFAULTS = "defaults";

    /** Maps each key {@code MECHANISM USER} to {@code ITERATIONS SALT}, which a login also reveals. */
    public static final String SALTS = "salts";

    /** Returns those of the keys {@code FINGERPRINT MECHANISM USER} whose fingerprint is that of the user's password. */
    public static final String PASSWORDS = "passwords";

    private OwnerProtocol() {}

    /** Returns a hash of a credential's stored key, which cannot be used for a login. */
    public static String fingerprint(ScramCredential credential) {
        try {
            return HexFormat.of().formatHex(MessageDigest.getInstance("SHA-256").digest(credential.storedKey()));
        } catch (NoSuchAlgorithmException missing) {
            throw new IllegalStateException("the JVM lacks SHA-256", missing);
        }
    }
}
