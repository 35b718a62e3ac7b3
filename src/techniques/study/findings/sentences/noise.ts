/** The sentences about differentially private analyses. They are in no certified state, so you can reword them. */
import type { SharedSentences } from "../facts.ts";
import { quoteAll } from "./quoting.ts";

const REMEDY = "Use exact mode, fewer terms or a larger epsilon.";

export const NOISE_SENTENCES = {
	"study.too_few_records/noise": () =>
		"The privacy noise obscures even the number of complete records. Use exact mode, more records or a larger epsilon.",
	"study.grouped_times": ({ intervals }) =>
		`With differential privacy, this is a proportional hazards model for times grouped into ${intervals === 1 ? "one period" : `${intervals} periods`}, not Cox's partial likelihood. It has one common baseline hazard, and is not stratified by organization.`,
	"study.cut_residuals": ({ limit, countFloor }) =>
		`Residuals are clipped to ±${limit}${countFloor === undefined ? "" : ` × (√mean + ${countFloor})`}. Larger residuals that are too rare to detect through the noise can bias the estimates, mainly the intercept, and the intervals do not account for that bias.`,
	"study.withheld/hidden_term": () =>
		`The privacy noise overwhelms the information about this term, because the term varies too little or is nearly collinear with other terms. ${REMEDY}`,
	"study.withheld/few_records": () =>
		`There are too few records for this many terms under this privacy noise. ${REMEDY}`,
	"study.withheld/few_events": () =>
		`There are too few events for valid intervals under this privacy noise. ${REMEDY}`,
	"study.withheld/not_converged": () =>
		`The estimate did not converge. The term may predict the outcome perfectly. ${REMEDY}`,
	"study.withheld/rare_level": () =>
		"This level or its reference has too few records or events for a valid interval. Merge levels, or use exact mode or a larger epsilon.",
	"study.withheld/unadjusted": ({ term }) =>
		`The privacy noise hides how "${term}" varies within its public bounds, so the fit is not adjusted for it. Narrow its bounds in the schema, remove the term, or use exact mode.`,
	"study.skewed_term/coefficient": () =>
		"The term is skewed, and a differentially private fit down-weights its long tail. The estimate is the effect among typical values, and can differ from the estimate of an exact fit by more than the interval allows for.",
	"study.skewed_term/fit": ({ term }) =>
		`"${term}" is skewed, and a differentially private fit down-weights its long tail. Unless its effect is linear, this fit and an exact fit estimate different quantities, both for this term and for the terms that are adjusted for it. Transform it, for example with log() or log1p(), or group its values.`,
	"study.intervals_withheld": ({ terms }) =>
		`There is no interval for ${quoteAll(terms)}, and any estimates of them may be far off. ${REMEDY}`,
	"study.persons_weighted": ({ rowsPerPerson }) =>
		`A person with more than ${rowsPerPerson} complete rows is down-weighted to a total weight of ${rowsPerPerson}, both in the fit and in the counts. Standard errors are clustered by person.`,
	"study.private_ridge": () =>
		"The ridge penalty shrinks the estimates, and the intervals ignore that bias. The penalty uses noisy standard deviations and a weighted likelihood, so it usually shrinks the estimates more than in exact mode.",
	"study.weighted_persons": ({ rowsPerPerson }) =>
		`Each person's rows have a total weight of at most ${rowsPerPerson}. If a person has more rows than that, the rows are down-weighted, including in the counts. Intervals allow for dependence among a person's rows.`,
	"study.noisy_curves": ({ noise, end, negativeTimes }) => {
		const negative = negativeTimes === "dropped" ? " Records with a negative time are dropped." : "";
		return `Each interval's counts have noise with a standard deviation of about ${noise}, which the bands include. A curve ends at ${end}, or earlier where the noise hides the number at risk, and its median is interpolated.${negative}`;
	},
	"study.small_groups/curves": ({ groups }) =>
		`These groups are too small relative to the privacy noise, so they have no curve and are excluded from the tests: ${groups.join(", ")}. Use a larger step or epsilon, or fewer groups.`,
	"study.noisy_table": ({ noise }) =>
		`A group's counts have noise with a standard deviation of about ${noise}, so a small number of missing values is shown as 0. Quartiles and standard deviations are approximate, and values that the noise dominates are left out.`,
	"study.small_groups/table": ({ groups }) =>
		`Tests and standardized differences leave out the groups that are too small relative to the privacy noise: ${quoteAll(groups)}.`,
	"study.no_tests": () =>
		"The table has no tests: one person can have rows in several groups, so the groups may not be independent.",
	"study.narrowed_bounds": ({ columns }) => {
		const entries = columns.map(({ column, low, high }) => `"${column}" to [${low}, ${high}]`);
		return `The public bounds are much wider than the data, so means and their intervals were computed from clamped values: ${entries.join(", ")}. These estimates do not fully reflect outliers that are too rare to detect through the noise. Tighter bounds in the schema avoid this.`;
	},
} satisfies Partial<SharedSentences>;
