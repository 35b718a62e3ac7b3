/**
 * A two-party PSI as the sweep runs it. Under every deviation the honest party does not throw, begins a bounded number
 * of exchanges, answers recipients only, and records each answer with its charge. Its result is exact as long as the
 * cheater changes no message. PSI has no deadline, so it may wait for ever.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { PsiMessage, PsiOptions } from "#protocols/psi/index.ts";
import { standingIn } from "#protocols/psi/index.ts";
import { PairSimulation, parties } from "#test/protocols/psi/pairSimulation.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import type { Opening, Run } from "../../harness/target.ts";
import { watchForgeries } from "./forgeries.ts";
import { PointsParty } from "./pointsParty.ts";

/** Lists of one length, so that a reflected message fits. */
const KEYS = [
	[11, 2200, 33_000, 440_000],
	[2200, 5_500_000, 11, 66_000_000],
] as const;
const COMMON = [11, 2200];
const END = { kind: "end", code: "psi.failed", reason: "none" } as const;

/** How many exchanges may be answered, and that each is one opening which must stay charged. */
export const PAIR_DISCLOSURE = { "only answer": 1, answer: 8, exchange: 1 };

export function stepOfPair(message: PsiMessage): string | undefined {
	return "list" in message ? message.list : undefined;
}

export function pairRun(options: Partial<PsiOptions>, cheater: number): Run<PsiMessage> {
	const commits = options.commits === true;
	const honest = 1 - cheater;
	const self = parties[honest] as PeerId;
	const partyAt = (place: number) =>
		new PointsParty(KEYS[place]!, { self: parties[place]!, parties, commits });
	const sides = [partyAt(0), partyAt(1)];
	let draws = 0;
	const pair = new PairSimulation({
		maximumKeys: 10,
		change: options,
		runTask(place, task) {
			if (place === honest && task.kind === "hash") draws++;
			return sides[place]!.run(task);
		},
	});
	const { simulation } = pair;
	const { recipients = parties, countsOnly, answersOnce } = options;
	// A cheater that alone learns the result ends the job once it has it, which covers `end`.
	if (!recipients.includes(self))
		simulation.intercept((envelope) => {
			const { from, message } = envelope;
			const hasLearned = from !== self && message.kind === "ready" && !message.needs;
			return hasLearned ? [envelope, { ...envelope, message: END }] : undefined;
		});
	const hasForgery = watchForgeries(simulation);
	const answeredIn = (traffic: readonly Envelope<PsiMessage>[]) =>
		traffic.flatMap(({ from, message }) =>
			from === self && message.kind === "part" && message.list === "returned"
				? [toHex(message.exchange)]
				: [],
		);
	let answered: readonly string[] = [];
	const stateOf = (index: number) =>
		pair.machines[index]!.done ? "done" : pair.ended(index) ? "failed" : "running";
	return {
		simulation,
		members: parties,
		restart(index, isBlank) {
			simulation.crash(parties[index]!);
			if (isBlank) sides[index] = partyAt(index);
			pair.add(index, isBlank ? [] : simulation.durable(parties[index]!), {
				interrupted: sides[index]!.interrupted,
			});
		},
		run: () => simulation.run({ untilMs: 15_000, until: () => stateOf(honest) !== "running" }),
		outcome(index) {
			const { list } = sides[index]!;
			return { state: stateOf(index), results: list === undefined ? {} : { list } };
		},
		// With commitments, the honest party lists only keys that the cheater knows, even if messages are changed.
		isTrue: (_, list: number[]) => !commits || list.every((key) => COMMON.includes(key)),
		opened(traffic) {
			answered = answeredIn(traffic);
			const limit = countsOnly || answersOnce ? "only answer" : "answer";
			const what = recipients.includes(parties[cheater]!) ? limit : "answer to a non-recipient";
			return answered.flatMap((id): Opening[] => [
				{ what, value: id },
				{ what: "exchange", of: id, value: id },
			]);
		},
		refunded() {
			// The node keeps the charge that an answer's record names.
			const records = simulation.durable(self).map((record) => standingIn([record]));
			const paid = records.filter(({ attempt }) => !countsOnly || attempt !== undefined);
			return answered.filter((id) => !paid.some(({ exchange }) => exchange && toHex(exchange) === id));
		},
		violations(traffic) {
			const { list } = sides[honest]!;
			const isExact =
				list === undefined || (countsOnly ? list.length === COMMON.length : list.join() === COMMON.join());
			const restarts = simulation.outputs(self).filter(({ kind }) => kind === "again").length;
			return [
				...(isExact || hasForgery(traffic) ? [] : [`the result is ${list}, although no message was changed`]),
				...(restarts < 8 ? [] : [`it began again ${restarts} times`]),
				...(draws <= 1 ? [] : [`it drew noise ${draws} times`]),
			];
		},
	};
}
