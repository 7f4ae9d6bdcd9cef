# Proposes the newest versions of all Python dependencies once a week, in one pull request. It is tested here first: GitHub starts
# no workflows for pull requests that a workflow opens. The repository must allow Actions to create pull requests.
name: locks
on:
  schedule: [{cron: "17 4 * * 1"}]
  workflow_dispatch:
permissions: {contents: write, pull-requests: write}
concurrency: {group: "${{ github.workflow }}"}
jobs:
  renew:
    runs-on: ubuntu-24.04
    timeout-minutes: 60
    steps:
      - uses: actions/checkout@3d3c42e5aac5ba805825da76410c181273ba90b1 # v7.0.1
      - uses: actions/setup-python@6d4fd22b20465ccc0f7354476588e8df7c9ca0e0 # v7.1.0
        with: {python-version-file: .python-version}
      - run: make lock UPGRADE=1
      - run: make lint test ARGS=tests/unit
      - name: Open a pull request, or renew the one that is open
        env: {GH_TOKEN: "${{ github.token }}"}
        run: |
          git diff --quiet requirements && exit
          git switch --create locks
          git -c user.name=github-actions -c user.email=github-actions@users.noreply.github.com \
            commit --message "requirements: take the newest versions" requirements
          git push --force origin locks
          [ -n "$(gh pr list --head locks --json number --jq '.[]')" ] || gh pr create --head locks --fill
