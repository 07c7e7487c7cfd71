name: Upload test results
description: Keeps the reports and timelines of a job that failed or timed out
inputs:
  name:
    description: Tells the job from the others of the run
    required: true
runs:
  using: composite
  steps:
    - uses: actions/upload-artifact@v7
      with:
        name: results-${{ inputs.name }}-${{ github.run_attempt }}
        path: test-results
        if-no-files-found: ignore
        retention-days: 30
