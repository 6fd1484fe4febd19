# pnpm fails on an install script that is not listed here.
allowBuilds:
  msgpackr-extract: false
