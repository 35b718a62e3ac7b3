/** The names of hypothesis tests. They are identifiers: answers hold them, and programs compare them. */
export const TEST_NAMES = {
	anova: "one-way ANOVA",
	chiSquaredCorrected: "chi-squared test with continuity correction",
	chiSquaredUncorrected: "chi-squared test without continuity correction",
	gray: "Gray's test",
	likelihoodRatio: "likelihood ratio",
	logRank: "log-rank",
	noisyLogRank: "log-rank test that includes the noise",
	noisyWald: "Wald test that includes the noise",
	score: "score",
	wald: "Wald",
	waldF: "Wald F",
	weightedLogRank: "weighted log-rank",
	welch: "Welch's t-test",
} as const;
