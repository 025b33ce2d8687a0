// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.store;

import io.vertx.core.Vertx;
import java.net.URI;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;

/** Where objects are kept. */
public sealed interface StoreAddress {

    /** @param spool a local directory for the temporary files of uploads to a bucket */
    ObjectStore open(Vertx vertx, long timeoutMs, Path spool);

    record InDirectory(Path root) implements StoreAddress {

        @Override
        public ObjectStore open(Vertx vertx, long timeoutMs, Path spool) {
            return new DirectoryStore(root, timeoutMs);
        }

        @Override
        public String toString() {
            return root.toString();
        }
    }

    /**
     * @param endpoint scheme, host and port of the server
     * @param prefix the prefix of all object names; empty, or ends with a slash
     * @param role if present, supplies the credentials instead of {@code login}
     */
    record InBucket(
            URI endpoint, String region, String bucket, String prefix, S3Login.Source login, Optional<AwsRole> role)
            implements StoreAddress {

        /** Creates an address that uses {@code login}, without an AWS role. */
        public InBucket(URI endpoint, String region, String bucket, String prefix, S3Login.Source login) {
            this(endpoint, region, bucket, prefix, login, Optional.empty());
        }

        @Override
        public ObjectStore open(Vertx vertx, long timeoutMs, Path spool) {
            return new S3Store(vertx, this, timeoutMs, spool, InstantSource.system());
        }

        @Override
        public String toString() {
            return "s3://" + bucket + "/" + prefix;
        }
    }
}
