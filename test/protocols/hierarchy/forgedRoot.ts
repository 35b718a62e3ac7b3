/** The attack of a combiner that wants to choose a tree's total. */
import { packRing, unpackRing } from "../../../crypto/ringPacking.ts";
import type { PeerId } from "../../../protocols/contract.ts";
import { add } from "../../../protocols/hierarchy/combination.ts";
import { type HierarchySimulation, LENGTH, MODULUS_BITS } from "./hierarchySimulation.ts";

const SHAPE = { length: LENGTH, modulusBits: MODULUS_BITS };
const CHOSEN = new Uint32Array(LENGTH).fill(777);

/** Makes the combiner show each cohort an addition of two parts: that cohort's sum, and the rest up to a chosen vector. */
export function forgeRoot(hierarchy: HierarchySimulation, combiner: PeerId): void {
	const sums = new Map<number, Uint8Array>();
	hierarchy.rewrite((message, { from, to, blob }) => {
		if (message.kind === "cohortSum" && blob !== undefined) sums.set(message.statement.cohort, blob);
		if (from !== combiner || message.kind !== "path") return undefined;
		const cohort = hierarchy.cohorts.findIndex(({ index }) => hierarchy.members(index).includes(to));
		// The sum of the combiner's own cohort does not travel.
		const packed = sums.get(cohort) ?? packRing(hierarchy.expected(hierarchy.members(cohort)), MODULUS_BITS);
		const values = unpackRing(packed, MODULUS_BITS, LENGTH);
		const rest = CHOSEN.map((value, i) => (value - values[i]!) & (2 ** MODULUS_BITS - 1));
		const own = { packed, survivors: hierarchy.members(cohort).length };
		const others = {
			packed: packRing(rest, MODULUS_BITS),
			survivors: hierarchy.peers.length - own.survivors,
		};
		const { addition, packed: total } = add([own, others], SHAPE);
		const additions = [
			{ ...addition, parts: [...addition.parts], partProjections: [...addition.partProjections] },
		];
		return { message: { ...message, additions }, blob: total };
	});
}
