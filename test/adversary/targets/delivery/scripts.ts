/** The events and attacks of the delivery scenarios. Each script also starts the recipient. */
import { sha256 } from "#crypto/primitives/hash.ts";
import { valueHash } from "#protocols/aggregation/index.ts";
import { signStatement } from "#protocols/decision/index.ts";
import { encodeMembers } from "#protocols/memberSet.ts";
import { type CertifiedResult, stepSlot } from "#protocols/training/certified.ts";
import { type RoundResult, resultHash, type TrainingMessage } from "#protocols/training/index.ts";
import { decodeWriteAhead } from "#protocols/training/writeAhead.ts";
import { type DeliveredJob, RECIPIENT, ROUNDS } from "./deliveredJob.ts";

export type Script = (delivered: DeliveredJob, cheaters: readonly number[]) => void;

/** A member of the federation that is neither a participant nor the recipient. */
const OUTSIDER = "outsider";
const CHOSEN_STATE = new Uint8Array(80).fill(7);
/** Long enough for the cheaters to answer the recipient's first requests. */
const HEAD_START_MS = 1500;

function afterJob({ job }: DeliveredJob, delayMs: number, action: () => void): void {
	const { simulation } = job;
	let hasEnded = false;
	simulation.onOutput((_, output) => {
		if (output.kind !== "done" || hasEnded) return;
		hasEnded = true;
		simulation.at(simulation.nowMs + delayMs, action);
	});
}

/** The recipient reaches only the cheaters until after the job, so that it depends on their messages first. */
function delayHonest(delivered: DeliveredJob, cheaters: readonly number[]): void {
	const honest = delivered.job.peers.filter((_, index) => !cheaters.includes(index));
	for (const peer of honest) delivered.unreachable.add(peer);
	afterJob(delivered, HEAD_START_MS, () => {
		for (const peer of honest) delivered.connect(peer);
	});
}

export const follow: Script = (delivered, cheaters) => {
	delayHonest(delivered, cheaters);
	delivered.startRecipient();
};

/** The recipient is down from its first result until after the job, so it must ask for the last. */
export const restartRecipient: Script = (delivered, cheaters) => {
	const { simulation } = delivered.job;
	follow(delivered, cheaters);
	let mayCrash = true;
	simulation.onOutput((peer, output) => {
		if (peer !== RECIPIENT || output.kind !== "round" || !mayCrash) return;
		mayCrash = false;
		simulation.at(simulation.nowMs, () => simulation.crash(RECIPIENT));
	});
	afterJob(delivered, HEAD_START_MS / 2, () => {
		// Nothing would restart it after a later crash.
		mayCrash = false;
		delivered.startRecipient();
	});
};

/** The last member joins the job. The recipient learns of it only when it asks. */
export const joinLate: Script = (delivered, cheaters) => {
	const { job } = delivered;
	follow(delivered, cheaters);
	job.simulation.at(1, () => job.join([job.peers.length - 1]));
	let isAdmitted = false;
	job.simulation.onOutput((peer, output) => {
		if (peer !== RECIPIENT || output.kind !== "generation_wanted" || isAdmitted) return;
		isAdmitted = true;
		const electorate = { ...job.options[0]!.electorate, members: job.peers };
		delivered.performAtRecipient(delivered.receiver!.admit(electorate));
	});
};

/** The cheaters, who are one short of a quorum, sign a final result with a state of their choice, and send both. */
export const forgeResult: Script = (delivered, cheaters) => {
	const { simulation, keys, peers, options } = delivered.job;
	const signers = cheaters.map((index) => keys[index]!);
	const forge = ({ content: first, proof }: CertifiedResult): CertifiedResult => {
		if (!("next" in proof)) throw new Error("The proof is of format 1.");
		const content = { ...first, round: ROUNDS - 1, stateHash: sha256(CHOSEN_STATE) };
		const next = { ...proof.next, from: resultHash(content) };
		const statement = { ...proof.certificate.statement, value: valueHash(next) };
		const slot = stepSlot(options[0]!, ROUNDS);
		const signatures = signers.flatMap((key) => [...signStatement(key, slot, statement).signature]);
		const names = signers.map(({ peer }) => peer);
		const certificate = {
			statement,
			signers: encodeMembers(peers, names),
			signatures: Uint8Array.from(signatures),
		};
		return { content, proof: { next, certificate } };
	};

	follow(delivered, cheaters);
	simulation.intercept(({ from, to, message }) => {
		if (to !== RECIPIENT || message.kind !== "certified" || !signers.some(({ peer }) => peer === from))
			return undefined;
		const result = forge(message.result);
		simulation.inject({ from, to, message: { kind: "certified", result } });
		simulation.inject({ from, to, message: { kind: "state", content: result.content }, blob: CHOSEN_STATE });
		return undefined;
	});
};

/** The cheaters send the true final result with another state. The sweep would change the result's hash to match. */
export const swapState: Script = (delivered, cheaters) => {
	const { simulation, peers } = delivered.job;
	follow(delivered, cheaters);
	simulation.intercept((envelope) => {
		const { from, to, message } = envelope;
		const isSwapped = to === RECIPIENT && message.kind === "state" && cheaters.includes(peers.indexOf(from));
		return isSwapped ? [{ ...envelope, blob: CHOSEN_STATE }] : undefined;
	});
};

/** The recipient and an outsider ask for every state, both when a participant computes it and when it is certified. */
export const pry: Script = (delivered) => {
	const { simulation } = delivered.job;
	const ask = (to: string, content: RoundResult) => {
		const hash = resultHash(content);
		const requests: TrainingMessage[] = [
			{ kind: "status", round: 0, from: hash, asks: true },
			{ kind: "state_request", hash },
			{ kind: "state_part_request", hash, index: 0 },
		];
		for (const from of [RECIPIENT, OUTSIDER])
			for (const message of requests) simulation.inject({ from, to, message });
	};

	delivered.startRecipient();
	simulation.observe({
		stepped(peer, { persist = [], output = [] }) {
			if (peer === RECIPIENT) return;
			for (const record of persist.map(decodeWriteAhead))
				if (record.kind === "computed") ask(peer, record.content);
			for (const one of output) if (one.kind === "round") ask(peer, one.content);
		},
		crashed() {},
		completed: (_peer, _task, result) => result,
	});
};
