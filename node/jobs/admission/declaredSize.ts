/** The public sizes that participants declare when they accept a job without a stated record cap (src/jobs/keys/recordCap.ts). */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { JobStart } from "#protocols/agreement/index.ts";
import { disclosureOf, traitsOf } from "#src/catalog/techniques.ts";
import { DECLARED_SIZE } from "#src/jobs/commonDisclosures.ts";
import { publicRowsOf, publicSizeOf } from "#src/jobs/keys/recordCap.ts";
import type { OwnRecords, Unfit } from "#src/jobs/ownRecords.ts";
import type { Participation } from "#src/jobs/participation.ts";
import type { Specification } from "#src/jobs/specification.ts";

type PublicSizes = Pick<OwnRecords, "trainingRows" | "heldOutRows" | "publicRows">;

/** A job without DP uses all rows of each person, so it needs room for rows. Its disclosure statement says so. */
function sizeFor(spec: Specification, dataset: PublicSizes): number {
	return traitsOf(spec).promise === undefined ? publicRowsOf(dataset) : publicSizeOf(dataset);
}

/**
 * Whether participants declare a size. This follows the disclosure statement, so that no job can request a
 * size without disclosing it.
 */
export function declaresSize(spec: Specification): boolean {
	// A single organization's statement has its own copy of the item, with another audience.
	return disclosureOf(spec).items.some(({ what }) => what === DECLARED_SIZE.what);
}

/**
 * Returns the size that this organization declares. Undefined if the job asks for none, or uses none of its
 * records.
 * @param dataset with its public sizes, never the exact ones
 */
export function declaredSize(
	spec: Specification,
	dataset: PublicSizes | undefined,
	self: PeerId,
): number | undefined {
	const { bringsRecords } = traitsOf(spec);
	if (!declaresSize(spec) || dataset === undefined || bringsRecords?.(self) === false) return undefined;
	return sizeFor(spec, dataset);
}

/** Returns the participation to plan for before the start, when only this organization's size is known. */
export function sizedFor(who: Participation, ownSize: number | undefined): Participation {
	return ownSize === undefined ? who : { ...who, largestSize: ownSize };
}

/** The largest size that the participants of a start declared. It is the same at every node, and part of the plan's hash. */
export function largestDeclared(spec: Specification, start: JobStart): Pick<Participation, "largestSize"> {
	if (!declaresSize(spec)) return {};
	const { bringsRecords } = traitsOf(spec);
	const sizes = start.participants.map(({ response: { peer, publicSize = 0 } }) =>
		bringsRecords?.(peer) === false ? 0 : publicSize,
	);
	return { largestSize: Math.max(1, ...sizes) };
}

/** Returns a refusal if the dataset was replaced by a larger one after its size was declared. */
export function outgrown(
	spec: Specification,
	dataset: PublicSizes,
	who: Participation | undefined,
): Unfit | undefined {
	if (who?.largestSize === undefined || sizeFor(spec, dataset) <= who.largestSize) return undefined;
	return {
		code: "policy.many_records",
		reason: `its public size is above the ${who.largestSize} records that the job was planned for`,
	};
}
