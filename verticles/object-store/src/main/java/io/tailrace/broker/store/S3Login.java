// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/** @param sessionToken empty for permanent credentials */
public record S3Login(String keyId, String secretKey, String sessionToken) {

    /** Asked before each request, so that credentials can be renewed. */
    @FunctionalInterface
    public interface Source {
        S3Login get() throws IOException;
    }

    /**
     * Reads the credentials from the environment variables that AWS's own tools use.
     *
     * @param prefix that of the store's configuration keys, such as {@code backup.s3.}, for messages
     */
    public static S3Login fromEnvironment(Map<String, String> variables, String prefix) throws IOException {
        return of(
                variables,
                "no credentials for the bucket: set " + prefix + "access.key.id and " + prefix
                        + "secret.access.key, or "
                        + prefix + "credentials.file, or AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY; on EC2, set "
                        + prefix + "instance.role=true");
    }

    /** Reads the credentials from the profile {@code default} of a file in the format of AWS's {@code credentials}. */
    public static S3Login fromFile(Path file, String prefix) throws IOException {
        List<String> lines;
        try {
            lines = Files.readAllLines(file, StandardCharsets.ISO_8859_1); // only comments can have more than ASCII
        } catch (IOException unreadable) {
            throw new IOException(prefix + "credentials.file: " + Deadlines.reason(unreadable), unreadable);
        }
        Map<String, String> values = new HashMap<>();
        boolean isDefault = true;
        for (String line : lines) {
            String[] pair = line.strip().split("\\s*=\\s*", 2);
            if (pair[0].startsWith("[")) {
                isDefault = pair[0].equals("[default]");
            } else if (isDefault && pair.length == 2) {
                values.put(pair[0].toUpperCase(Locale.ROOT), pair[1]);
            }
        }
        return of(values, file + " has no aws_access_key_id and aws_secret_access_key in [default]");
    }

    private static S3Login of(Map<String, String> values, String otherwise) throws IOException {
        String keyId = values.getOrDefault("AWS_ACCESS_KEY_ID", "").strip();
        String secretKey = values.getOrDefault("AWS_SECRET_ACCESS_KEY", "").strip();
        if (keyId.isEmpty() || secretKey.isEmpty()) {
            throw new IOException(otherwise);
        }
        return new S3Login(
                keyId, secretKey, values.getOrDefault("AWS_SESSION_TOKEN", "").strip());
    }

    /** Omits the secrets. */
    @Override
    public String toString() {
        return "S3Login[" + keyId + "]";
    }
}
