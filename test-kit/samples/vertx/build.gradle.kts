// SPDX-License-Identifier: Apache-2.0
// The same project as pom.xml, for Gradle.
plugins {
    java
}

repositories {
    mavenLocal { content { includeGroup("io.tailrace") } }
    mavenCentral()
}

dependencies {
    implementation(platform("io.tailrace:tailrace-bom:0.9.0-SNAPSHOT"))
    implementation("io.tailrace:tailrace-client")

    testImplementation("io.tailrace:tailrace-test-kit")
    testRuntimeOnly("io.tailrace:tailrace-test-node")
    testImplementation("org.junit.jupiter:junit-jupiter:6.1.3")
    testImplementation("io.vertx:vertx-junit5:5.2.4")
    testRuntimeOnly("org.junit.platform:junit-platform-launcher")
}

tasks.withType<JavaCompile> { options.release = 25 }

tasks.test { useJUnitPlatform() }
