// SPDX-License-Identifier: Apache-2.0
package io.tailrace.protocol.tls;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The settings of a key store or trust store, with the content that its files had when they were read. Two sources are
 * equal if both are, so a comparison with {@link #readAgain} finds every change. Immutable.
 */
public final class StoreSource {

    private static final int MAX_FILE_BYTES = 16 << 20;

    /** The files that cert-manager, Kubernetes and certbot write into a directory, in the order of preference. */
    private static final List<List<String>> KEY_FILES = List.of(
            List.of("tls-combined.pem"), List.of("tls.key", "tls.crt"), List.of("privkey.pem", "fullchain.pem"));

    private static final String KEY_STORE = "ssl.keystore.";
    private static final String TRUST_STORE = "ssl.truststore.";
    static final String KEY_PASSWORD = "ssl.key.password";

    /**
     * A file, or a setting that holds PEM.
     *
     * @param content has one character for each byte
     * @param failure why the file cannot be read, or null
     */
    record Part(String name, String content, @Nullable String failure) {

        byte[] bytes() {
            return content.getBytes(ISO_8859_1);
        }

        @Override
        public String toString() {
            return name;
        }
    }

    private final String prefix;
    private final Map<String, String> settings;
    private final List<Part> parts = new ArrayList<>();

    private StoreSource(String prefix, Map<String, String> properties) {
        this.prefix = prefix;
        this.settings = select(properties);
        for (String key : List.of("key", "certificate.chain", "certificates")) {
            text(key).ifPresent(pem -> parts.add(new Part(prefix + key, pem, null)));
        }
        files().forEach(file -> parts.add(read(file)));
    }

    static StoreSource ofKeys(Map<String, String> properties) {
        return new StoreSource(KEY_STORE, properties);
    }

    static StoreSource ofTrust(Map<String, String> properties) {
        return new StoreSource(TRUST_STORE, properties);
    }

    /** Trims the values, as Kafka does. A password from a file that Windows has saved may begin with a byte-order mark. */
    private Map<String, String> select(Map<String, String> properties) {
        Map<String, String> own = new HashMap<>();
        properties.forEach((key, value) -> {
            if (value != null && (key.startsWith(prefix) || (prefix.equals(KEY_STORE) && key.equals(KEY_PASSWORD)))) {
                own.put(key, value.replaceFirst("^\\uFEFF", "").trim());
            }
        });
        return own;
    }

    /** Returns the paths in a location. A comma separates them, unless it is part of an existing path. */
    public static List<Path> paths(String location) {
        if (new File(location).exists()) {
            return List.of(Path.of(location));
        }
        return Stream.of(location.split(",", -1)).map(it -> Path.of(it.trim())).toList();
    }

    private List<Path> files() {
        List<Path> paths = text("location").map(StoreSource::paths).orElse(List.of());
        if (!prefix.equals(KEY_STORE) || paths.size() != 1 || !Files.isDirectory(paths.get(0))) {
            return paths;
        }
        return KEY_FILES.stream()
                .map(names -> names.stream().map(paths.get(0)::resolve).toList())
                .filter(files -> !files.stream().allMatch(Files::notExists))
                .findFirst()
                .orElse(paths);
    }

    private Part read(Path file) {
        String name = file.toString();
        if (Files.isDirectory(file)) {
            String lack =
                    prefix.equals(KEY_STORE) ? " without tls.key and tls.crt, or privkey.pem and fullchain.pem" : "";
            return new Part(name, "", "it is a directory" + lack);
        }
        try (InputStream in = Files.newInputStream(file)) {
            byte[] bytes = in.readNBytes(MAX_FILE_BYTES + 1);
            return bytes.length > MAX_FILE_BYTES
                    ? new Part(name, "", "the file is larger than 16 MiB")
                    : new Part(name, new String(bytes, ISO_8859_1), null);
        } catch (NoSuchFileException e) {
            return new Part(name, "", "there is no such file");
        } catch (AccessDeniedException e) {
            return new Part(name, "", "the user " + System.getProperty("user.name") + " has no permission to read it");
        } catch (IOException e) {
            return new Part(name, "", "the file cannot be read: " + e.getMessage());
        }
    }

    /** Returns a source with the files' current content. It blocks. A pipe is read only once. */
    public StoreSource readAgain() {
        boolean hasPipe =
                files().stream().anyMatch(it -> !Files.isRegularFile(it) && !Files.isDirectory(it) && Files.exists(it));
        return hasPipe ? this : new StoreSource(prefix, settings);
    }

    /** Returns true if these properties name the same store, whatever its files hold. */
    boolean hasSettings(Map<String, String> properties) {
        return settings.equals(select(properties));
    }

    /** Returns true if the settings name no store. */
    public boolean isEmpty() {
        return parts.isEmpty();
    }

    /** @throws IllegalArgumentException if a file is unreadable, or the settings contradict each other */
    List<Part> parts() {
        if (parts.isEmpty() && text("password").isPresent()) {
            throw new IllegalArgumentException(passwordKey() + " is set, but " + prefix + "location is not");
        }
        for (Part part : parts) {
            if (settings.containsKey(part.name) && text("location").isPresent()) {
                throw new IllegalArgumentException(part + " and " + prefix + "location are both set; remove one");
            }
            if (part.failure != null) {
                throw new IllegalArgumentException(part + ": " + part.failure);
            }
        }
        return List.copyOf(parts);
    }

    private Optional<String> text(String key) {
        return Optional.ofNullable(settings.get(prefix + key)).filter(it -> !it.isEmpty());
    }

    String type() {
        return text("type").orElse("JKS");
    }

    String passwordKey() {
        return prefix + "password";
    }

    Optional<String> password() {
        return Optional.ofNullable(settings.get(passwordKey()));
    }

    /** Returns the private key's password, which defaults to that of the store. */
    Optional<String> keyPassword() {
        return Optional.ofNullable(settings.get(KEY_PASSWORD)).or(this::password);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof StoreSource it && settings.equals(it.settings) && parts.equals(it.parts);
    }

    @Override
    public int hashCode() {
        return Objects.hash(settings, parts);
    }

    /** Names the files, and omits all secrets. */
    @Override
    public String toString() {
        return parts.stream().map(Part::name).collect(Collectors.joining(" and "));
    }
}
