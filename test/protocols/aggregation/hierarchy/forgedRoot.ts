/** The attack of a combiner that wants to choose a tree's total. */
import { packRing, unpackRing } from "#crypto/masking/ringPacking.ts";
import { Attestations } from "#protocols/aggregation/hierarchy/attestations.ts";
import { add, additionsHashOf } from "#protocols/aggregation/hierarchy/combination.ts";
import type { TreeMessageOf } from "#protocols/aggregation/hierarchy/messages.ts";
import { rootSlot } from "#protocols/aggregation/hierarchy/statements.ts";
import type { PeerId } from "#protocols/contract.ts";
import type { SignedStatement } from "#protocols/decision/index.ts";
import { type HierarchySimulation, LENGTH, MODULUS_BITS, ROUND } from "./hierarchySimulation.ts";

const SHAPE = { length: LENGTH, modulusBits: MODULUS_BITS };
const CHOSEN = new Uint32Array(LENGTH).fill(777);

/**
 * Makes the combiner show each cohort an addition of two parts: that cohort's sum, and the rest up to a chosen vector.
 * If all cohorts attest to the total, it sends their certificates to every member.
 */
export function forgeRoot(hierarchy: HierarchySimulation, combiner: PeerId): void {
	const sums = new Map<number, Uint8Array>();
	const votes: SignedStatement[] = [];
	let shown: TreeMessageOf<"path"> | undefined;
	hierarchy.rewrite((message, { from, to, blob }) => {
		if (message.kind === "cohortSum" && blob !== undefined) sums.set(message.statement.cohort, blob);
		// An honest combiner has taken over.
		if (message.kind === "path" && from !== combiner && message.additions[0]?.parts.length !== 2)
			shown = undefined;
		if (message.kind === "rootVote" && shown !== undefined) {
			votes.push(message.signed);
			if (announce(hierarchy, combiner, shown, votes)) shown = undefined;
		}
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
		shown = { ...message, additions };
		return { message: shown, blob: total };
	});
}

/** @returns whether every cohort has attested to the root of the first vote */
function announce(
	hierarchy: HierarchySimulation,
	combiner: PeerId,
	{ included, additions }: TreeMessageOf<"path">,
	votes: readonly SignedStatement[],
): boolean {
	const { value } = votes[0]!.statement as { value: Uint8Array };
	const certificates = hierarchy.cohorts.flatMap(({ index: cohort, electorate }) => {
		const attestations = new Attestations(electorate, rootSlot(ROUND, cohort, value));
		for (const vote of votes) attestations.add(vote);
		const certificate = attestations.certificate();
		return certificate === undefined ? [] : [{ cohort, certificate }];
	});
	if (certificates.length < included.length) return false;
	const message = {
		kind: "attested" as const,
		included,
		additionsHash: additionsHashOf(additions),
		certificates,
	};
	for (const peer of hierarchy.peers) if (peer !== combiner) hierarchy.send(combiner, peer, message);
	return true;
}
