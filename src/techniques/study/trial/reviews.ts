/** Finds the units that persons have accepted, by repeating the trials that they read. So no record is ever stored. */
import { encodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import { checkStudy, type TriedDataset } from "./checks.ts";
import { digestOf } from "./digest.ts";
import type { FindingFacts } from "./facts.ts";
import type { Exposure, Finding } from "./findings.ts";
import type { ComparedJob } from "./memory.ts";
import { type TriedJob, triedStudy, underSchema } from "./parts.ts";
import { writeReleasedText } from "./released/findingText.ts";

/** A review is stored as one record. Further findings are asked about again. */
const MAX_KEYS = 10_000;

/** Returns the keys with which an approval of these findings is stored. */
export function findingKeys(findings: readonly Finding[]): string[] {
	return [...new Set(findings.map(({ facts }) => deriveFindingKey(facts)))].slice(0, MAX_KEYS);
}

/**
 * Returns a digest of the facts, in which neither their order nor undefined ones count. For some codes, it
 * digests a fixed text instead, as the keys of stored approvals do.
 */
export function deriveFindingKey(facts: FindingFacts): string {
	const content = writeReleasedText(facts) ?? toHex(encodeCanonical(JSON.parse(JSON.stringify(facts))));
	return digestOf([content]).slice(0, 22);
}

/**
 * Tries each reviewed study against the jobs that were accepted before it.
 * @throws AlthingError `study.trial_unfinished`, `data.*`
 */
export async function replayReviews(
	jobs: readonly ComparedJob[],
	dataset: TriedDataset,
): Promise<Exposure[]> {
	const { reviews, schema } = dataset;
	const unused = new Set(reviews.keys());
	const accepted: Exposure[] = [];
	const earlier: TriedJob[] = [];
	let history = "";

	for (const { key, other, tried } of jobs) {
		if (!other.isAccepted || tried === undefined) continue;
		history = digestOf([history, key]);
		if (other.isReviewed && "study" in other) {
			if (!unused.delete(history)) {
				const study = triedStudy(underSchema(other.study, schema));
				const { findings } = await checkStudy(study, earlier, dataset, async () => accepted);
				// A job that was aborted or has aged since may have hidden a finding from the person.
				const keys = other.findingKeys && new Set(other.findingKeys);
				const shown = findings.filter((finding) => keys?.has(deriveFindingKey(finding.facts)) ?? true);
				reviews.set(
					history,
					shown.map(({ units, chosen, origin, isOfAnyUnit = false }) => ({
						units,
						chosen,
						origin,
						isOfAnyUnit,
					})),
				);
			}
			for (const exposure of reviews.get(history)!) accepted.push(exposure);
		}
		earlier.push(tried);
	}

	for (const key of unused) reviews.delete(key);
	return accepted;
}
