version: 2
updates:
  - package-ecosystem: npm
    directories: [/, /.vitepress]
    schedule:
      interval: monthly
    # The ranges in package.json also bind users, so they change only if they exclude the update.
    versioning-strategy: increase-if-necessary
    groups:
      compatible:
        patterns: ["*"]
        update-types: [minor, patch]
      major:
        patterns: ["*"]
        update-types: [major]
    ignore:
      # It follows `engines`.
      - dependency-name: "@types/node"
        update-types: ["version-update:semver-major"]
      # TypeDoc and some tests import the compiler of version 6.
      - dependency-name: typescript
        update-types: ["version-update:semver-major"]
  - package-ecosystem: github-actions
    directory: /
    schedule:
      interval: monthly
    groups:
      actions:
        patterns: ["*"]
