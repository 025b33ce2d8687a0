// SPDX-License-Identifier: Apache-2.0
package io.tailrace.broker;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.log.disk.Disk;
import io.tailrace.log.disk.StorageException;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.nio.file.FileSystemException;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;

class GuardedDiskTest {

    private int calls;

    @Test
    void waitsForADescriptor() {
        failingTwice(new FileSystemException("data", null, "Too many open files"))
                .syncDirectory(Path.of("data"));

        assertThat(calls).isEqualTo(3);
    }

    @Test
    void neverRepeatsAFailedSync() {
        Disk disk = failingTwice(new IOException("Input/output error"));

        assertThatThrownBy(() -> disk.syncDirectory(Path.of("data"))).isInstanceOf(StorageException.class);
        assertThat(calls).isEqualTo(1);
    }

    private Disk failingTwice(IOException cause) {
        Object disk = Proxy.newProxyInstance(
                Disk.class.getClassLoader(), new Class<?>[] {Disk.class}, (self, method, args) -> {
                    if (++calls <= 2) {
                        throw new StorageException(StorageException.Kind.IO, "cannot " + method.getName(), cause);
                    }
                    return null;
                });
        return new GuardedDisk((Disk) disk, List.of());
    }
}
