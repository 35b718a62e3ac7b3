/** One sum over three cohorts of four. Cheaters deviate above the cohorts' own sums, which the aggregation target covers. */
import { isDeepStrictEqual } from "node:util";
import { toHex } from "#crypto/encoding/cbor.ts";
import { attest } from "#protocols/aggregation/hierarchy/attestations.ts";
import { cohortIn, dealingHash } from "#protocols/aggregation/hierarchy/cohortAssignment.ts";
import {
	decodeTreeMessage,
	encodeTreeMessage,
	type TreeMessage,
	treeMessageSchema,
} from "#protocols/aggregation/hierarchy/messages.ts";
import {
	cohortSlot,
	convictionSlot,
	convictionValue,
	rootSlot,
} from "#protocols/aggregation/hierarchy/statements.ts";
import { type RoundMessage, sumMessages, valueHash } from "#protocols/aggregation/index.ts";
import type { PeerId } from "#protocols/contract.ts";
import { certificateOf, type SignedStatement, signStatement } from "#protocols/decision/index.ts";
import { forgeRoot } from "../../protocols/aggregation/hierarchy/forgedRoot.ts";
import {
	HierarchySimulation,
	ROUND,
	SLOT,
} from "../../protocols/aggregation/hierarchy/hierarchySimulation.ts";
import type { Run, Target } from "../harness/target.ts";
import { withChangedValues } from "./shared/changedValues.ts";
import { decisionSigner } from "./shared/decisionSigner.ts";
import { networkView } from "./shared/networkView.ts";

type RootDecision = Extract<RoundMessage, { kind: "decision" | "heartbeat" }>;
type Message = TreeMessage | RootDecision;

const SETTINGS = { members: 12, cohortSize: 4, corruption: 1 };
const layout = new HierarchySimulation(SETTINGS);
const indexOf = (peer: PeerId | undefined) => layout.peers.indexOf(peer as PeerId);
const COMBINER = indexOf(layout.combiner);
const SPEAKER = indexOf(layout.speaker(2));
const MEMBER = indexOf(layout.members(2)[2]);

function unwrap(message: RoundMessage): Message | undefined {
	if (message.kind === "tree") return decodeTreeMessage(message.body);
	return message.kind === "decision" || message.kind === "heartbeat" ? message : undefined;
}

function wrap(message: Message): RoundMessage {
	if (message.kind === "decision" || message.kind === "heartbeat") return message;
	return { kind: "tree", body: encodeTreeMessage(message) };
}

/**
 * Stands in for a sum that the offender spoiled: its cohort has none, and each member of it reports that and the
 * conviction to those who may combine. hierarchy/spoiledCohort.test.ts deals a wrong secret, which needs a mock.
 * Before that, the offender accuses an honest member with a certificate that only it has signed.
 */
function spoil(hierarchy: HierarchySimulation, offenderIndex: number): void {
	const { simulation, cohorts, peers, keys } = hierarchy;
	const offender = peers[offenderIndex] as PeerId;
	const { index: cohort, electorate } = cohortIn(cohorts, offender);
	const { members } = electorate;
	simulation.intercept(({ from, message }) =>
		message.kind === "cohort" && members.includes(from) ? [] : undefined,
	);
	const vote = (by: PeerId, accused: PeerId) =>
		attest(
			keys[indexOf(by)]!,
			convictionSlot(ROUND, accused),
			convictionValue(dealingHash(cohorts), accused),
		);
	const send = (from: PeerId, receivers: readonly PeerId[], message: TreeMessage) =>
		simulation.perform(from, {
			send: receivers.filter((to) => to !== from).map((to) => ({ to, message: wrap(message) })),
		});
	simulation.at(1, () => {
		const victim = members.find((member) => member !== offender) as PeerId;
		const { statement, signature } = vote(offender, victim);
		const certificate = certificateOf(members, statement, new Map([[offender, signature]]));
		send(offender, peers, { kind: "convicted", offender: victim, certificate });
	});
	simulation.at(150, () => {
		const combiners = cohorts.map(({ index }) => hierarchy.combinerOf(index));
		for (const member of members) {
			send(member, combiners, { kind: "convictionVote", offender, signed: vote(member, offender) });
			send(member, combiners, { kind: "absent", cohort });
		}
	});
}

function start(cheaters: readonly number[], script?: (hierarchy: HierarchySimulation) => void): Run<Message> {
	const hierarchy = new HierarchySimulation(SETTINGS);
	const { peers, cohorts } = hierarchy;
	script?.(hierarchy);
	const honest = peers.filter((_, index) => !cheaters.includes(index));
	const cohortOf = (peer: PeerId) => cohorts.findIndex(({ electorate }) => electorate.members.includes(peer));
	const decided = (peer: PeerId) =>
		hierarchy.simulation.outputs(peer).find((output) => output.kind === "decided");
	const survivors = () => honest.map((peer) => hierarchy.released(peer)).find(Boolean)?.survivors;
	// A member whose cohort is left out, or whose speaker withholds the decided root, gets the result from the job's
	// catch-up. The training target covers that.
	const isLeftOut = (peer: PeerId) => survivors()?.every((one) => cohortOf(one) !== cohortOf(peer)) === true;
	const isDone = (peer: PeerId) => decided(peer) !== undefined || isLeftOut(peer);
	return {
		simulation: networkView(hierarchy.simulation, unwrap, wrap),
		members: peers,
		keys: hierarchy.keys,
		signers: [
			decisionSigner(() => SLOT),
			({ statement }: SignedStatement, key, message) => {
				if (message.kind === "convictionVote")
					return signStatement(key, convictionSlot(ROUND, message.offender), statement).signature;
				const cohort = cohortOf(key.peer);
				const isRoot = message.kind === "rootVote" && "value" in statement;
				const slot = isRoot ? rootSlot(ROUND, cohort, statement.value) : cohortSlot(ROUND, cohort);
				return signStatement(key, slot, statement).signature;
			},
		],
		amend(changed, { message: original }) {
			const { message } = changed;
			if (message.kind !== "decision" || original.kind !== "decision") return changed;
			const votes = withChangedValues(
				message.message,
				original.values.map(valueHash),
				message.values.map(valueHash),
			);
			return { ...changed, message: { ...message, message: votes } };
		},
		restart(index) {
			hierarchy.crash(peers[index] as PeerId);
			hierarchy.restart(peers[index] as PeerId);
		},
		run: () => hierarchy.simulation.run({ untilMs: 300_000, until: () => honest.every(isDone) }),
		outcome(index) {
			const peer = peers[index] as PeerId;
			const value = decided(peer)?.value;
			const released = hierarchy.released(peer);
			const outputs = hierarchy.simulation.outputs(peer);
			return {
				blamed: outputs.flatMap((output) => (output.kind === "spoiled" ? [output.offender] : [])),
				state: isDone(peer) ? "done" : "running",
				results: { ...(value && { decision: toHex(valueHash(value)) }), ...(released && { root: released }) },
			};
		},
		isTrue: (name, root: NonNullable<ReturnType<HierarchySimulation["released"]>>) =>
			name === "decision" ||
			(2 * new Set(root.survivors.map(cohortOf)).size > cohorts.length &&
				isDeepStrictEqual(root.sum, hierarchy.expected(root.survivors))),
		violations() {
			// Only a combiner and a speaker can have a cohort left out.
			const isEntitled = cheaters.includes(COMBINER) || cheaters.includes(SPEAKER);
			const missing = honest.filter((peer) => !isEntitled && survivors()?.includes(peer) === false);
			return missing.map((peer) => `honest member ${peers.indexOf(peer)} is left out`);
		},
	};
}

export const target: Target<Message> = {
	machines: ["aggregation/hierarchy/treeSum.ts"],
	schemas: [
		treeMessageSchema,
		...sumMessages.filter(({ shape }) => ["decision", "heartbeat"].includes(shape.kind.value)),
	],
	anyOrder: true,
	deadlineMs: 10_000,
	sampledRuns: 5,
	scenarios: [
		{ name: "three-cohorts", coalitions: [[COMBINER], [SPEAKER], [MEMBER]], guarantees: "result", start },
		{
			name: "forged-root",
			coalitions: [[COMBINER]],
			guarantees: "result",
			start: (cheaters) => start(cheaters, (hierarchy) => forgeRoot(hierarchy, hierarchy.combiner)),
		},
		{
			name: "spoiled-sum",
			coalitions: [[COMBINER], [MEMBER]],
			guarantees: "result",
			start: (cheaters) => start(cheaters, (hierarchy) => spoil(hierarchy, cheaters[0] as number)),
		},
	],
};
