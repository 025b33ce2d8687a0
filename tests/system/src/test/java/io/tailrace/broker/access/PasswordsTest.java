// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cluster.metadata.ClusterImage;
import io.tailrace.cluster.metadata.ImageBuilder;
import io.tailrace.cluster.metadata.MetadataRecord;
import io.tailrace.cluster.metadata.MetadataView;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Consumer;
import org.apache.kafka.common.security.scram.ScramCredential;
import org.apache.kafka.common.security.scram.internals.ScramCredentialUtils;
import org.junit.jupiter.api.Test;

final class PasswordsTest implements MetadataView {

    private ClusterImage image = ClusterImage.empty("a");

    @Test
    void theKeptSealNeverDiffersFromANewOne() {
        Map<String, String> configured = new HashMap<>();
        Passwords passwords = new Passwords(this, () -> configured);
        Random random = new Random(1);
        for (int step = 0; step < 2_000; step++) {
            String user = random.nextBoolean() ? "shop" : "chat";
            switch (random.nextInt(10)) {
                case 0, 1 -> store(user, Optional.of(credential((byte) step)));
                case 2 -> store(user, Optional.empty());
                case 3 -> configured.put(user, "plain");
                default -> configured.clear();
            }
            byte[] secret = {(byte) random.nextInt(2)};
            byte[] text = {(byte) random.nextInt(2)};

            assertThat(passwords.seal(user, secret, text).map(ByteBuffer::wrap))
                    .as("step %d", step)
                    .isEqualTo(new Passwords(this, () -> configured)
                            .seal(user, secret, text)
                            .map(ByteBuffer::wrap));
        }
    }

    private void store(String user, Optional<String> credential) {
        image = ImageBuilder.apply(
                image, List.of(new MetadataRecord.CredentialChanged(user, "SCRAM-SHA-256", credential)));
    }

    private static String credential(byte... key) {
        return ScramCredentialUtils.credentialToString(new ScramCredential(key, key, key, 4096));
    }

    @Override
    public ClusterImage image() {
        return image;
    }

    @Override
    public void onChange(Consumer<ClusterImage> listener) {}
}
