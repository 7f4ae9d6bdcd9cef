"""The scorecard: how recommendations compare with what users did and what verification measured."""
