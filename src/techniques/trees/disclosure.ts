/** The disclosure statement of a job that trains trees or an additive model on horizontally partitioned records. */
import {
	aggregated,
	DECLARED_SIZE,
	OWN_COUNT,
	PUBLIC_SIZE,
	statementOf,
	summedOver,
} from "../../jobs/commonDisclosures.ts";
import type { Disclosure } from "../../jobs/disclosure.ts";
import { describeTally, lossReports } from "../training/disclosure.ts";
import { DECLARED_CAP, type ResolvedTreeJob } from "./job/treeJob.ts";

export function treesDisclosure(spec: ResolvedTreeJob): Disclosure {
	const { data, privacy, aggregation, selection } = spec;
	const summed = summedOver(aggregation);
	const isExact = privacy.mechanism === "none";
	const onePerson =
		data.description.person === undefined ? "" : ", and a bin or leaf may hold the rows of a single person";
	const singles = isExact ? `; a bin with one record reveals its values and label${onePerson}` : "";
	const heldOut =
		!isExact && privacy.unit === "person" ? "persons, each with the mean over their rows" : "records";
	return statementOf(
		[
			aggregated("aggregate", `the global model and each round's histograms, ${summed}${singles}`, privacy),
			aggregated(
				"held_out_metrics",
				`the loss, accuracy and number of held-out ${heldOut}, ${summed}${isExact ? OWN_COUNT : ""}${describeFinalSums(spec)}`,
				privacy,
			),
			...lossReports(privacy, selection),
			data.maximumRecordsPerSite === DECLARED_CAP ? DECLARED_SIZE : PUBLIC_SIZE,
		],
		[isExact ? "exactTrees" : "privateTrees"],
	);
}

/** Names what the final evaluation reveals beyond loss and accuracy: its quality tally or, without noise, its coarse totals. */
function describeFinalSums(spec: ResolvedTreeJob): string {
	const tally = describeTally(spec);
	if (tally !== "" || spec.privacy.mechanism !== "none") return tally;
	return "; for the final model, also the totals of each participant's coarsely rounded sums, which depend on how the sums are split among the participants";
}
