/** Named starting points for a federation's rules. A charter stores the rules, and never a preset's name. */

export const PRESETS = {
	"private-training": {
		summary: "Training, queries and studies with differential privacy. No exact results.",
		rules: { privacyFloor: { allowExactResults: false } },
	},
	"clinical-studies": {
		summary: "Also exact tables, regressions and survival curves, which can reveal single records.",
		rules: { privacyFloor: { allowExactResults: true }, dataRequirements: { minimumRecords: 10 } },
	},
	"two-partners": {
		summary: "Two organizations are enough for a job. Each learns the other's totals.",
		rules: { minimumCohort: 2, sumsOfTwo: true },
	},
} as const;

export type PresetName = keyof typeof PRESETS;

export const PRESET_NAMES = Object.keys(PRESETS) as PresetName[];
