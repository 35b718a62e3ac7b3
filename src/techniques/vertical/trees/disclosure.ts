/** The disclosure statement of vertical boosted trees. */
import {
	alignmentItems,
	EXACT,
	PARTICIPANTS,
	PUBLIC_SIZE,
	statementOf,
} from "#src/jobs/commonDisclosures.ts";
import type { Disclosure } from "#src/jobs/disclosure.ts";
import { alignmentOf } from "../../psi/alignment.ts";
import { LABEL_HOLDER, rowProtection } from "../disclosure.ts";
import type { VerticalTreesJob } from "./specification.ts";

export function verticalTreesDisclosure(spec: VerticalTreesJob): Disclosure {
	const noised = { to: PARTICIPANTS, protection: rowProtection(spec.privacy), assumes: [] };
	return statementOf(
		[
			...alignmentItems(alignmentOf(spec), LABEL_HOLDER),
			{
				id: "schema",
				what: "your dataset's schema: column names, bounds and categories",
				to: PARTICIPANTS,
				protection: EXACT,
				assumes: [],
			},
			{ id: "own_contribution", what: "your trees: splits, leaf values and leaf counts", ...noised },
			{
				id: "randomized_labels",
				what: "the submitter's label of each training record, under randomized response",
				...noised,
			},
			PUBLIC_SIZE,
		],
		["vertical", "psiOfMany", "verticalTrees"],
	);
}
