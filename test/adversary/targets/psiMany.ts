/**
 * Multi-party PSI with its real cryptography. Under every deviation honest parties blame no honest party, answer a hub in
 * at most eight recorded sessions with one table each, and send the intersection to recipients only. An honest hub lists
 * no key that too few honest parties hold. Results are exact as long as no message is changed; otherwise a cheating hub
 * can give the others any result. PSI has no deadline, so parties may wait for ever.
 */
import { toHex } from "#crypto/encoding/cbor.ts";
import { hashFields, sha256 } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { type ManyMessage, type ManyOptions, standingIn } from "#protocols/psi/many/index.ts";
import { type Card, manyMessageSchema } from "#protocols/psi/many/messages.ts";
import { cardOf } from "#protocols/psi/many/session.ts";
import { recordsOfPart } from "#protocols/psi/many/writeAhead.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { Comparison, keys, PLAN } from "../../protocols/psi/manySimulation.ts";
import type { Opening, Run, Target } from "../harness/target.ts";
import { watchForgeries } from "./psi/forgeries.ts";

/** All hold key 0, all but the last key 1, and each holds one more with the first. */
const KEYS = [
	[0, 1, 11, 12, 13],
	[0, 1, 11],
	[0, 12],
	[0, 1, 13],
];
const peerAt = (place: number) => keys[place]!.peer;

type Script = (comparison: Comparison) => void;

function start(
	count: number,
	cheaters: readonly number[],
	change: Partial<ManyOptions>,
	script?: Script,
): Run<ManyMessage> {
	const comparison = new Comparison(count, change, 0, (place) => KEYS[place]!);
	const { simulation, parties, lists } = comparison;
	script?.(comparison);
	const hasForgery = watchForgeries(simulation);
	const { atLeast, recipients = parties } = change;
	const honest = [...parties.keys()].filter((place) => !cheaters.includes(place));
	const isHonest = (peer: PeerId) => honest.includes(parties.indexOf(peer));
	/** @param liars parties that count as holding every key */
	const commonAt = (place: number, liars: readonly number[]) =>
		KEYS[place]!.filter(
			(key) =>
				parties.filter((_, other) => liars.includes(other) || KEYS[other]!.includes(key)).length >=
				(atLeast ?? count),
		);
	const stateOf = (place: number) =>
		comparison.machines[place]!.done ? "done" : comparison.ended(place) ? "failed" : "running";
	const fromHonest = (traffic: readonly Envelope<ManyMessage>[]) =>
		traffic
			.filter(({ from }) => isHonest(from))
			.map(({ from, to, message }) => ({
				from,
				to,
				message: message.kind === "part" ? message.message : message,
			}));
	/** By honest party and hub: the sessions that it answered. */
	const answered = new Map<string, { from: PeerId; hub: PeerId; sessions: Set<string> }>();
	return {
		simulation,
		members: parties,
		keys: keys.slice(0, count),
		signers: [
			({ nonce, publicKey }: Card, key, message) => {
				const plan =
					message.kind === "part" ? hashFields("althing/psi-part/1", PLAN, peerAt(message.hub)) : PLAN;
				return cardOf(key, plan, nonce, publicKey).signature;
			},
		],
		restart(place, isBlank) {
			comparison.crash(place);
			comparison.add(place, isBlank ? { writeAheads: [] } : {});
		},
		run: () =>
			simulation.run({ untilMs: 12_000, until: () => honest.every((place) => stateOf(place) !== "running") }),
		outcome: (place) => ({
			state: stateOf(place),
			results: lists[place] === undefined ? {} : { [`list of ${place}`]: lists[place] },
		}),
		isTrue(_, list: number[], place) {
			const isHubHonest = atLeast !== undefined || honest.includes(0);
			return !isHubHonest || list.every((key) => commonAt(place, cheaters).includes(key));
		},
		opened: (traffic) =>
			fromHonest(traffic).flatMap(({ from, to, message }): Opening[] => {
				if (message.kind === "common") {
					const what = recipients.includes(to) ? "intersection" : "intersection to a non-recipient";
					return [{ what, value: toHex(sha256(message.content)) }];
				}
				if (message.kind !== "table" && message.kind !== "answer") return [];
				const [of, session] = [`${from} to ${to}`, toHex(message.session)];
				const once = {
					what: message.kind,
					of: `${of} in ${session}/${message.chunk}`,
					value: toHex(sha256(message.content)),
				};
				if (message.kind === "table") return [once];
				const sessions = (answered.get(of)?.sessions ?? new Set<string>()).add(session);
				answered.set(of, { from, hub: to, sessions });
				return [once, { what: "session", of, value: session }];
			}),
		refunded: () =>
			[...answered].flatMap(([of, { from, hub, sessions }]) => {
				const journal = simulation.durable(from);
				const records = atLeast === undefined ? journal : recordsOfPart(journal, parties.indexOf(hub));
				return standingIn(records).answered < sessions.size ? [of] : [];
			}),
		violations: (traffic) =>
			honest.flatMap((place) => {
				const list = lists[place]?.toSorted((a, b) => a - b).join();
				const isExact = list === undefined || list === commonAt(place, []).join() || hasForgery(traffic);
				const restarts = simulation.outputs(peerAt(place)).filter(({ kind }) => kind === "again").length;
				const comparisons = atLeast === undefined ? 1 : recipients.length;
				return [
					...(isExact ? [] : [`member ${place} lists ${list}, although no message was changed`]),
					...(restarts < 8 * comparisons ? [] : [`member ${place} began again ${restarts} times`]),
				];
			}),
	};
}

/** The last party's table is lost for a while, so that the others repeat their greeting. */
const lostTable: Script = ({ simulation, parties }) =>
	simulation.intercept(({ from, message }, nowMs) =>
		nowMs < 2500 && from === parties.at(-1) && message.kind === "table" ? [] : undefined,
	);

/** The hub begins a second session, and then replays the first one to a party. */
const replayingHub: Script = (comparison) => {
	const { simulation } = comparison;
	const first: Envelope<ManyMessage>[] = [];
	lostTable(comparison);
	simulation.intercept(
		(envelope, nowMs) => void (nowMs < 500 && envelope.to === peerAt(1) && first.push(envelope)),
	);
	simulation.at(500, () => {
		comparison.crash(0);
		comparison.add(0);
	});
	simulation.at(2400, () => {
		for (const envelope of first) simulation.inject(envelope);
	});
};

/** The hub also ends the job at each party that has finished without a result, which covers `end`. */
const endingHub: Script = ({ simulation }) =>
	simulation.intercept((envelope) =>
		envelope.message.kind === "over"
			? [envelope, { ...envelope, message: { kind: "end", code: "psi.failed", reason: "none" } }]
			: undefined,
	);

const NESTED = "It is sent inside `part` only, where the scenario at-least covers it.";

export const target: Target<ManyMessage> = {
	machines: ["psi/many/side.ts", "psi/many/forEachHub.ts"],
	schemas: [manyMessageSchema],
	unsent: {
		deal: NESTED,
		dealt: NESTED,
		want_common: "It takes more than 10,000 common keys, and is answered by the code that answers `hello`.",
	},
	disclosure: { intersection: 1, session: 8, answer: 1, table: 1 },
	deadlineMs: 5000,
	sampledRuns: 40,
	scenarios: [
		{
			name: "three",
			coalitions: [[0], [1], [2]],
			guarantees: "safety",
			start: (cheaters) => start(3, cheaters, { recipients: [peerAt(0), peerAt(1)] }, endingHub),
		},
		{
			name: "four",
			coalitions: [
				[0, 1],
				[2, 3],
			],
			guarantees: "safety",
			start: (cheaters) => start(4, cheaters, {}),
		},
		{
			name: "at-least",
			coalitions: [[0], [1]],
			guarantees: "safety",
			start: (cheaters) => start(4, cheaters, { atLeast: 3, recipients: [peerAt(0), peerAt(2)] }),
		},
		{
			name: "lost-table",
			coalitions: [[1]],
			guarantees: "safety",
			start: (cheaters) => start(3, cheaters, {}, lostTable),
		},
		{
			name: "replayed-session",
			coalitions: [[0]],
			guarantees: "safety",
			start: (cheaters) => start(3, cheaters, {}, replayingHub),
		},
	],
};
