/** Describes the measures in a stored `validation` without the field `metrics`, which had its own definitions. */

/** For the methods paragraph, by model. */
export const EARLIER_MEASURES = {
	binomial: [
		"the AUC with DeLong's interval (approximated from a histogram of the predictions when over several organizations)",
		"the calibration slope and intercept",
		"the ratio of observed to expected events",
	],
	cox: [
		"Harrell's concordance within organizations",
		"the calibration slope",
		"the ratio of observed to expected risk at that time (observed with inverse-probability-of-censoring weights from each organization's Kaplan-Meier curve, and predicted from the event-weighted mean of the organizations' log Breslow baseline hazards)",
	],
	other: ["R²", "the root mean squared error", "the calibration slope and intercept"],
};

interface StoredValidation {
	readonly model: string;
	readonly records: number;
	readonly persons?: number;
	readonly apparent: { readonly concordance?: unknown };
}

export function listEarlierNotes({
	model,
	records,
	persons = records,
	apparent,
}: StoredValidation): string[] {
	const notes = [
		model === "cox" && "The concordance compares records within a site.",
		model === "cox" &&
			!apparent.concordance &&
			"The concordance is available only if every site that it covers loads its records into memory instead of streaming them.",
		persons < records &&
			"Where persons have several records, only slopes and intercepts have intervals, which are clustered by person.",
	];
	return notes.filter((note) => typeof note === "string");
}
