#!/bin/bash
# Everything up to an application that nobody protects yet; what is there already is kept.
for step in programs clusters images regions s3; do "$(dirname "$0")/$step.sh" || exit; done
