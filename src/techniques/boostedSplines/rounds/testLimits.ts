/** Bounds on the sums that measure a job's models. They follow from the schema and the number of sites. */
import type { DatasetSchema } from "#src/data/schema.ts";
import { boundPooledSums } from "#src/learning/performance/pooled/index.ts";
import { siteRowLength } from "#src/learning/performance/pooled/sites.ts";
import { ROUND_TIMES } from "#src/learning/survival/survivalForm.ts";
import { countOwnPieces } from "../../study/siteFits/ownValues.ts";
import { buildQuestion } from "../validation/measuring.ts";
import { countElements } from "./ringSums.ts";

/** The sums of the sites' verdicts and of their rows. */
const SITE_SUMS = 2;

/**
 * Returns the most ring elements of a round, and the most bytes of the totals that a state keeps.
 * @param sites the number of sites that are left out in turn
 */
export function boundTestSums(label: DatasetSchema["label"], smallestCell: number, sites: number) {
	// Only the number of horizons matters here. A model has its own if those of the job lie beyond its follow-up.
	const stated = label.kind === "survival" ? (label.horizons?.length ?? 0) : 0;
	const horizons = Array.from({ length: Math.max(stated, ROUND_TIMES) }, (_, i) => i + 1);
	const question = buildQuestion(label, horizons);
	const { maxSums, maxLength } = boundPooledSums({ question, smallestCell });
	const length = Math.max(maxLength, countOwnPieces({ values: siteRowLength(question), sites }));
	const measurements = sites === 0 ? 1 : 2;
	return {
		elements: measurements * countElements(length),
		stateBytes: measurements * (maxSums + SITE_SUMS) * length * Float64Array.BYTES_PER_ELEMENT,
	};
}
