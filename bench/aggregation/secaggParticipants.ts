/**
 * The worker thread of the secagg benchmark. It runs the sessions of some participants, driven by encoded
 * messages. Nothing waits for a timer: a member that drops out is reported, as it is by the real network.
 */

import { parentPort, workerData } from "node:worker_threads";
import { joined } from "../../crypto/encoding/byteParts.ts";
import { releaseMemory } from "../../crypto/encoding/releaseMemory.ts";
import { signingKeyFromSeed, verification } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import {
	type AggregationTask,
	type AggregationTaskResult,
	type PublicComputation,
	runAggregationTask,
	type SecureSum,
	type SumEffects,
	type SumMessage,
} from "../../protocols/aggregation/index.ts";
import type { PeerId } from "../../protocols/contract.ts";
import { type ComputationCost, SharedComputations } from "./secaggComputations.ts";
import { ThreadMemory } from "./secaggMemory.ts";
import {
	createAggregation,
	decodeSumMessage,
	encodeSumMessage,
	inputOf,
	isSumOf,
	type Packet,
	type Setting,
} from "./secaggSetting.ts";

interface Participant {
	readonly index: number;
	readonly sum: SecureSum;
	readonly seconds: Map<string, number>;
	readonly bytes: Map<string, number>;
	phase: string;
	sent: number;
	received: number;
	verifications: number;
	delays: number;
	readonly asked: Map<PublicComputation, number>;
	gone: boolean;
	released: boolean;
	correct: boolean;
}

export type ToParticipants =
	| { readonly kind: "begin" }
	| { readonly kind: "deliver"; readonly packets: readonly Packet[] }
	| { readonly kind: "report" };
export type FromParticipants =
	/** The code is loaded, and the participants have their identities. */
	| { readonly kind: "ready" }
	| {
			readonly kind: "sent";
			readonly packets: readonly Packet[];
			readonly gone: readonly number[];
			readonly released: number;
	  }
	| { readonly kind: "report"; readonly rows: readonly ParticipantRow[]; readonly shared: SharedCost };

export interface ParticipantRow {
	readonly index: number;
	readonly seconds: Readonly<Record<string, number>>;
	/** The bytes on its link in both directions, by phase. */
	readonly bytes: Readonly<Record<string, number>>;
	readonly sent: number;
	readonly received: number;
	readonly verifications: number;
	/** The longest chain of messages that this participant had received when it had the sum. */
	readonly delays: number;
	readonly correct: boolean;
	/** Computations that may be shared, by kind. */
	readonly asked: Readonly<Partial<Record<PublicComputation, number>>>;
}

/** The cost of the computations that ran once for all participants of a thread. */
export interface SharedCost {
	readonly unmaskSeconds: number;
	readonly unmasked: number;
	readonly verificationsComputed: number;
	/** The peak heap and buffer memory of all the thread's participants together, above the baseline. */
	readonly peakMiB: number;
	readonly computations: readonly (ComputationCost & { readonly kind: PublicComputation })[];
}

/**
 * The number of packets that reach the coordinator together. As on a real network, it does not receive
 * hundreds of vectors at a time.
 */
const SENT_AT_ONCE = 8;

const { setting, indices, measuresMemory } = workerData as {
	setting: Setting;
	indices: number[];
	measuresMemory: boolean;
};
const port = parentPort;
if (port === null) throw new Error("this script runs as a worker thread");

const computations = new SharedComputations();
const participants = new Map<PeerId, Participant>();
/** The unmasking of one certified sum is the same computation at every participant. */
const unmaskings: { readonly packed: Uint8Array; readonly result: AggregationTaskResult }[] = [];
const memory = measuresMemory ? new ThreadMemory(indices.length) : undefined;
const shared = { unmaskSeconds: 0, unmasked: 0 };
let expected: Uint32Array | undefined;
/** Packets for participants on this thread, which receive encoded bytes like all others. */
const local: Packet[] = [];
let outgoing: Packet[] = [];
let gone: number[] = [];
let released = 0;
const dropped = new Set(setting.dropped);

const identities = new Map(
	indices.map((index) => [index, signingKeyFromSeed(setting.seeds[index] as Uint8Array)]),
);

function begin(): void {
	for (const [index, self] of identities) {
		const before = verification.asked;
		const participant: Participant = {
			index,
			sum: createAggregation(setting, self, randomBytes, computations),
			seconds: new Map(),
			bytes: new Map(),
			phase: "start",
			sent: 0,
			received: 0,
			verifications: verification.asked - before,
			delays: 0,
			asked: new Map(),
			gone: false,
			released: false,
			correct: true,
		};
		participants.set(self.peer, participant);
		perform(self.peer, participant, participant.sum.start(0));
		perform(self.peer, participant, participant.sum.startFrom(new Uint8Array(32), 0));
	}
}

port.on("message", (message: ToParticipants) => {
	if (message.kind === "begin") {
		begin();
		return;
	}
	if (message.kind === "report") {
		const rows = [...participants.values()].map((one) => ({
			index: one.index,
			seconds: Object.fromEntries(one.seconds),
			bytes: Object.fromEntries(one.bytes),
			sent: one.sent,
			received: one.received,
			verifications: one.verifications,
			delays: one.delays,
			correct: one.correct && (one.gone || one.released),
			asked: Object.fromEntries(one.asked),
		}));
		port.postMessage({
			kind: "report",
			rows,
			shared: {
				...shared,
				verificationsComputed: verification.computed,
				peakMiB: memory?.peakMiB ?? 0,
				computations: [...computations.costs].map(([kind, cost]) => ({ kind, ...cost })),
			},
		} satisfies FromParticipants);
		return;
	}
	local.push(...message.packets);
	deliverAll();
});

port.postMessage({ kind: "ready" } satisfies FromParticipants);

function deliverAll(): void {
	// Delivering a packet may append to the list.
	for (let next = 0; next < local.length; next++) {
		deliver(local[next] as Packet);
		if (outgoing.length >= SENT_AT_ONCE) post();
	}
	local.length = 0;
	post();
}

/** Posts any pending output. */
function post(): void {
	if (outgoing.length + gone.length + released === 0) return;
	const sent: FromParticipants = { kind: "sent", packets: outgoing, gone, released };
	outgoing = [];
	gone = [];
	released = 0;
	port?.postMessage(sent);
}

function deliver({ from, to, body, blob, delays, isOnly }: Packet): void {
	const participant = participants.get(to);
	if (participant === undefined || participant.gone) return;
	countBytes(participant, "received", body.length + (blob?.length ?? 0));
	if (!participant.released) participant.delays = Math.max(participant.delays, delays);
	memory?.look();
	const verified = verification.asked;
	const asked = new Map(computations.asked);
	const effects = metered(participant, participant.phase, () => {
		return participant.sum.receive(from, decodeSumMessage(body), 0, blob);
	});
	if (isOnly) releaseMemory(body);
	participant.verifications += verification.asked - verified;
	for (const [kind, count] of computations.asked)
		participant.asked.set(kind, (participant.asked.get(kind) ?? 0) + count - (asked.get(kind) ?? 0));
	// A relay that already has the sum answers one hop after the request.
	perform(to, participant, effects, Math.max(participant.delays, delays));
}

function countBytes(participant: Participant, direction: "sent" | "received", bytes: number): void {
	participant[direction] += bytes;
	participant.bytes.set(participant.phase, (participant.bytes.get(participant.phase) ?? 0) + bytes);
}

/** @param delays the length of the longest chain of messages that led to these effects */
function perform(
	peer: PeerId,
	participant: Participant,
	effects: SumEffects,
	delays = participant.delays,
): void {
	let last: { readonly message: SumMessage; readonly body: Uint8Array } | undefined;
	for (const { to, message, blob } of effects.send ?? []) {
		if (last?.message !== message)
			last = { message, body: metered(participant, participant.phase, () => encodeSumMessage(message)) };
		const { body } = last;
		countBytes(participant, "sent", body.length + (blob?.length ?? 0));
		const packet: Packet = { from: peer, to, body, blob, delays: delays + 1 };
		(participants.has(to) ? local : outgoing).push(packet);
	}
	for (const output of effects.output ?? []) {
		if (output.kind === "phase") participant.phase = output.phase;
		if (output.kind === "failed") throw output.error;
		if (output.kind === "released") {
			participant.released = true;
			released++;
			participant.correct = isExpected(output.sum);
		}
		if (output.kind !== "input_wanted") continue;
		if (dropped.has(participant.index)) {
			participant.gone = true;
			gone.push(participant.index);
			return;
		}
		const values = inputOf(participant.index, setting);
		perform(
			peer,
			participant,
			metered(participant, "input", () => participant.sum.provideInput(0, values, 0)),
		);
		releaseMemory(values);
	}
	for (const { id, task } of effects.work ?? []) work(peer, participant, id, task);
}

function work(peer: PeerId, participant: Participant, id: string, task: AggregationTask): void {
	const result =
		task.kind === "unmask"
			? unmasked(task)
			: metered(participant, `work: ${task.kind}`, () => runAggregationTask(task));
	memory?.look();
	perform(
		peer,
		participant,
		metered(participant, participant.phase, () => participant.sum.completed(id, result, 0)),
	);
}

function unmasked(task: Extract<AggregationTask, { kind: "unmask" }>): AggregationTaskResult {
	const masked = joined(task.packed);
	const known = unmaskings.find(({ packed }) => Buffer.compare(packed, masked) === 0);
	if (known !== undefined) return known.result;
	const before = process.threadCpuUsage();
	const result = runAggregationTask(task);
	shared.unmaskSeconds += secondsSince(before);
	shared.unmasked++;
	unmaskings.push({ packed: masked, result });
	return result;
}

/** Checks the sum. The full comparison runs once per thread. */
function isExpected(sum: Uint32Array): boolean {
	if (expected === sum) return true;
	const survivors = setting.seeds.map((_, index) => index).filter((index) => !dropped.has(index));
	if (!isSumOf(survivors, sum, setting)) return false;
	expected = sum;
	return true;
}

function metered<T>(participant: Participant, kind: string, run: () => T): T {
	const before = process.threadCpuUsage();
	try {
		return run();
	} finally {
		participant.seconds.set(kind, (participant.seconds.get(kind) ?? 0) + secondsSince(before));
	}
}

function secondsSince(before: NodeJS.CpuUsage): number {
	const { user, system } = process.threadCpuUsage(before);
	return (user + system) / 1e6;
}
