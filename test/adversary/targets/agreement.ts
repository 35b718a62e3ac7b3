/** The agreement on a job's start: with the federation's key, a late member, another charter version, and an abort. */
import { isDeepStrictEqual } from "node:util";
import { equalBytes, toHex } from "#crypto/encoding/cbor.ts";
import type { SigningKey } from "#crypto/primitives/identity.ts";
import { type AcceptanceFacts, pickFacts } from "#protocols/agreement/acceptanceFacts.ts";
import {
	type AgreementMessage,
	agreementMessageSchema,
	type JobStart,
	signAbort,
	signProposal,
	signResponse,
	signReveal,
	startHash,
} from "#protocols/agreement/messages.ts";
import { startSlot } from "#protocols/agreement/validity.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { AgreementSimulation } from "../../protocols/agreement/agreementSimulation.ts";
import type { Run, Target } from "../harness/target.ts";
import { withChangedValues } from "./shared/changedValues.ts";
import { decisionSigner } from "./shared/decisionSigner.ts";

const KEY = new Uint8Array(32).fill(6);
const MEMBERS = 6;
const QUORUM = 4;
const SUBMITTER = 0;
/** A proposal whose submitter leads first, as any submitter can arrange by trying nonces. */
const SEED = Array.from({ length: 64 }, (_, seed) => seed).find(
	(seed) => new AgreementSimulation({ members: MEMBERS, seed }).leader === SUBMITTER,
) as number;
const OTHER = 5;
/** The member that refuses or answers late. */
const ODD = 2;
const LATE_MS = 4000;

/** The sweep changes only the fields that a scenario sends, so the type requires every fact. */
const FACTS: Required<AcceptanceFacts> = {
	budgetLimits: { epsilonLimit: 8, deltaLimit: 1e-5, weights: "broad" },
	omitsDeliveries: true,
	absentColumns: [2],
	namedCategories: [{ column: 1, values: ["south", "west"] }],
};

type Script = "refusal" | "late-member" | "awaited-member" | "closed" | "abort" | "other-charter";

/** The messages with which the same members started the same job under another version of the charter. */
const UNDER_OTHER_CHARTER = (() => {
	const charterHash = new Uint8Array(32).fill(2);
	const twin = new AgreementSimulation({ members: MEMBERS, seed: SEED, charterHash, beaconKey: () => KEY });
	const traffic: Envelope<AgreementMessage>[] = [];
	twin.simulation.intercept((envelope) => void traffic.push(envelope));
	twin.run();
	const seen = traffic.filter(({ to }) => to === twin.peer(ODD)).map(({ message }) => message);
	return [{ kind: "start", ...twin.agreed } as const, ...seen];
})();

function start(script: Script, cheaters: readonly number[], isLarge = false): Run<AgreementMessage> {
	const answerOf = (index: number) =>
		index !== ODD || script === "other-charter" ? "accept" : script === "refusal" ? "refuse" : "silent";
	const job = new AgreementSimulation({
		members: MEMBERS,
		seed: SEED,
		answers: Array.from({ length: MEMBERS }, (_, index) => answerOf(index)),
		joinable: script !== "closed",
		...(script === "awaited-member" && { waitFor: "all", facts: FACTS }),
		isLarge,
		beaconKey: () => KEY,
	});
	const { simulation, peers, proposal } = job;
	const honest = [...peers.keys()].filter((index) => !cheaters.includes(index));
	if (script === "late-member" || script === "awaited-member") simulation.at(LATE_MS, () => job.respond(ODD));
	if (script === "awaited-member")
		simulation.at(LATE_MS / 2, () =>
			simulation.perform(job.peer(ODD), job.agreement(ODD)?.hold({ analyses: [1], isFinal: false }) ?? {}),
		);
	if (script === "awaited-member")
		simulation.at(LATE_MS / 4, () =>
			simulation.perform(job.peer(ODD), job.agreement(ODD)?.reportMisfit("label") ?? {}),
		);
	if (script === "closed") {
		// A member that was away asks for the start, and learns that nobody joins.
		simulation.at(1, () => simulation.crash(job.peer(ODD)));
		simulation.at(LATE_MS, () => job.restart(ODD));
	}
	if (script === "abort")
		simulation.at(100, () =>
			simulation.perform(job.peer(SUBMITTER), job.agreement(SUBMITTER).abort("no need")),
		);
	if (script === "other-charter") {
		// These arrive first, with the valid signatures of honest members and a valid certificate.
		const send = honest.flatMap((index) =>
			UNDER_OTHER_CHARTER.map((message) => ({ to: job.peer(index), message })),
		);
		simulation.at(0, () => simulation.perform(job.peer(cheaters[0] as number), { send }));
	}
	const mustJoin = script === "late-member" && honest.includes(ODD);
	const isDone = (index: number) =>
		mustJoin ? job.participants(index)?.includes(ODD) === true : job.started(index) !== undefined;
	// The messages of a late member come after the others have ended.
	let isOver = script !== "late-member" && script !== "closed";
	simulation.at(LATE_MS + 3000, () => {
		isOver = true;
	});
	const hasFailed = (index: number) =>
		job.outputs(index, "aborted").length + job.outputs(index, "refused").length > 0;
	const scoped =
		<Unsigned>(
			sign: (scope: typeof proposal, key: SigningKey, unsigned: Unsigned) => { signature: Uint8Array },
		) =>
		(unsigned: Unsigned, key: SigningKey) =>
			sign(proposal, key, unsigned).signature;
	return {
		simulation,
		members: peers,
		keys: job.keys,
		signers: [
			scoped(signResponse),
			scoped(signReveal),
			scoped(signAbort),
			(unsigned: typeof proposal, key) => signProposal(key, unsigned).signature,
			decisionSigner((message) => startSlot(proposal, message.kind === "decision" ? message.generation : 0)),
		],
		amend(changed, { message: original }) {
			const { message } = changed;
			if (message.kind !== "decision" || original.kind !== "decision" || !message.start || !original.start)
				return changed;
			const votes = withChangedValues(
				message.message,
				[startHash(original.start)],
				[startHash(message.start)],
			);
			return { ...changed, message: { ...message, message: votes } };
		},
		restart(index, isBlank) {
			simulation.crash(job.peer(index));
			job.restart(index, isBlank);
		},
		run: () => job.run(120_000, () => isOver && honest.every((index) => isDone(index) || hasFailed(index))),
		outcome: (index) => ({
			state: isDone(index) ? "done" : hasFailed(index) ? "failed" : "running",
			results: Object.fromEntries(
				job.agreement(index).starts.map((one) => [`start ${one.generation}`, one.start]),
			),
		}),
		isTrue(name, { participants, beaconKey, charterHash }: JobStart) {
			const indices = participants.map(({ response }) => peers.indexOf(response.peer));
			const hasAccepted = (index: number) =>
				cheaters.includes(index) || job.agreement(index)?.ownResponse?.accept === true;
			const hasKey = name !== "start 0" || (beaconKey !== undefined && toHex(beaconKey) === toHex(KEY));
			const isThisJob =
				equalBytes(charterHash, proposal.charterHash) &&
				participants.every(({ response }) => response.jobId === job.agreement(SUBMITTER).jobId);
			if (script === "awaited-member" && !honest.every((index) => indices.includes(index))) return false;
			const keepsFacts = participants.every(
				({ response }, at) =>
					cheaters.includes(indices[at]!) ||
					isDeepStrictEqual(pickFacts(response), pickFacts(job.agreement(indices[at]!)?.ownResponse ?? {})),
			);
			return (
				keepsFacts && hasKey && isThisJob && new Set(indices).size >= QUORUM && indices.every(hasAccepted)
			);
		},
	};
}

export const target: Target<AgreementMessage> = {
	machines: ["agreement/agreement.ts"],
	schemas: [agreementMessageSchema],
	deadlineMs: 5000,
	sampledRuns: 20,
	scenarios: [
		{
			name: "refusal",
			coalitions: [[SUBMITTER], [OTHER]],
			guarantees: "result",
			start: (cheaters) => start("refusal", cheaters),
		},
		{
			name: "late-member",
			coalitions: [[SUBMITTER], [ODD]],
			guarantees: "result",
			start: (cheaters) => start("late-member", cheaters),
		},
		{
			name: "awaited-member",
			coalitions: [[SUBMITTER], [OTHER], [ODD]],
			// A cheater that never answers is awaited too.
			guarantees: "safety",
			start: (cheaters) => start("awaited-member", cheaters),
		},
		{
			name: "closed",
			coalitions: [[OTHER]],
			guarantees: "result",
			start: (cheaters) => start("closed", cheaters),
		},
		{
			name: "large",
			coalitions: [[SUBMITTER], [ODD]],
			guarantees: "result",
			start: (cheaters) => start("closed", cheaters, true),
		},
		{
			name: "other-charter",
			coalitions: [[SUBMITTER], [OTHER]],
			guarantees: "result",
			start: (cheaters) => start("other-charter", cheaters),
		},
		{
			name: "abort",
			coalitions: [[SUBMITTER]],
			guarantees: "end-only",
			start: (cheaters) => start("abort", cheaters),
		},
	],
};
