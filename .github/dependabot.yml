version: 2
updates:
  - package-ecosystem: maven
    directory: /
    schedule:
      interval: weekly
    groups:
      # The enforcer requires that all libraries agree on the versions of what they share.
      maven:
        update-types: [minor, patch]
    # pom.xml says why these stay.
    ignore:
      - dependency-name: com.google.errorprone:error_prone_core
      - dependency-name: io.github.ascopes:protobuf-maven-plugin
        update-types: [version-update:semver-major]
      - dependency-name: org.apache.maven.plugins:maven-surefire-plugin
      - dependency-name: org.apache.maven.plugins:maven-failsafe-plugin
      - dependency-name: org.junit:junit-bom
        update-types: [version-update:semver-major]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
