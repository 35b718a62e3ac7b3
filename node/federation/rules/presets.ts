/** Named starting points for a federation's rules. A charter stores the rules, and never a preset's name. */

/** People take days to decide. */
const jobDefaults = { waitFor: "all", expires: "14d" } as const;

export const PRESETS = {
	"private-training": {
		summary: "Training, queries and studies with differential privacy. No exact results.",
		rules: { privacyFloor: { allowExactResults: false }, jobDefaults },
	},
	"clinical-studies": {
		summary:
			"Also allows exact tables, regressions and survival curves, which can reveal individual records.",
		rules: {
			privacyFloor: { allowExactResults: true },
			dataRequirements: { minimumRecords: 10 },
			jobDefaults,
		},
	},
	"two-partners": {
		summary: "Two organizations are enough for a job. Each learns the other's totals.",
		rules: { minimumCohort: 2, sumsOfTwo: true, jobDefaults },
	},
} as const;

export type PresetName = keyof typeof PRESETS;

export const PRESET_NAMES = Object.keys(PRESETS) as PresetName[];
