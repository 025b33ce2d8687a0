# SPDX-License-Identifier: Apache-2.0
apiVersion: v2
name: tailrace
description: Kafka-compatible event streaming for services and browsers
type: application
version: 0.9.0-SNAPSHOT
appVersion: latest
