/** The disclosure statement of split learning, and the parts that vertical trees share with it. */
import {
	aggregated,
	alignmentItems,
	PUBLIC_SIZE,
	protectionOf,
	type StatedPrivacy,
	statementOf,
} from "../../jobs/commonDisclosures.ts";
import type { Audience, Disclosure, Protection } from "../../jobs/disclosure.ts";
import { alignmentOf } from "../psi/alignment.ts";
import type { VerticalJob } from "./verticalSpec.ts";

export const LABEL_HOLDER: Audience = { kind: "submitter" };

/** Neighboring datasets have the same keys, and differ in whether one organization's row contributes or is zero. */
export function rowProtection(privacy: StatedPrivacy): Protection {
	const protection = protectionOf(privacy);
	if (protection.kind !== "differential_privacy") return protection;
	return { ...protection, unit: protection.unit === "person" ? "aligned_person" : "aligned_record" };
}

export function splitModelDisclosure(spec: VerticalJob): Disclosure {
	const { privacy } = spec;
	const isExact = privacy.mechanism === "none";
	const item = (id: string, what: string) => ({
		...aggregated(id, what, privacy),
		protection: rowProtection(privacy),
	});
	const errors = item(
		isExact ? "labels" : "errors",
		isExact
			? "the submitter's label of every training record, through its error at the cut layer"
			: "each training record's error at the cut layer, which depends on the submitter's label",
	);
	const activations = item(
		"activations",
		`each common record's activations at the cut layer, summed over the participants${isExact ? "; with two participants, each learns the other's" : ""}`,
	);
	const scores = item("held_out_metrics", "the loss and accuracy on held-out records after each epoch");
	return statementOf(
		[
			// The labels are the most serious disclosure, and summaries name the first exact item.
			isExact && errors,
			...alignmentItems(alignmentOf(spec), LABEL_HOLDER),
			activations,
			!isExact && errors,
			scores,
			PUBLIC_SIZE,
		],
		["vertical", "psiOfMany", isExact && "exactSplitLearning"],
	);
}
