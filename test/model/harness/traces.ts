/** Maps a recorded job to the model's actions: one trace for each round and honest member. */
import { toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#protocols/contract.ts";
import type { Statement } from "#protocols/decision/statements.ts";
import type { TrainingJobOptions } from "#protocols/training/index.ts";
import { FAST, formatStep, KINDS, NO_SUM, type Step, type Trace } from "./model.ts";
import { ReplayedNode } from "./node.ts";
import type { Deed, Recorder } from "./recorder.ts";

/** A restart belongs to every round. */
type Event = { readonly peer: PeerId } & (Deed | { readonly kind: "restart"; readonly round?: undefined });

/** The actions that a member may repeat, as in a broadcast. */
const MESSAGES = ["send", "input", "seed", "share", "otherShares"];

export async function collectTraces(name: string, recorder: Recorder): Promise<Trace[]> {
	const { job, honest, recorded, sessionSizes } = recorder;
	const events: Event[] = [];
	const nodes = new Map<PeerId, ReplayedNode>();
	for (const options of job.options) {
		const { peer } = options.self;
		nodes.set(peer, new ReplayedNode(options, (deed) => events.push({ ...deed, peer })));
	}
	for (const one of recorded) {
		if (one.kind === "crash") events.push({ peer: one.peer, kind: "restart" });
		await nodes.get(one.peer)?.perform(one);
	}

	const { electorate, fixedSet } = job.options[0] as TrainingJobOptions;
	const members = electorate.members.length;
	const federation = {
		members,
		tolerated: electorate.corruption,
		corrupt: members - honest.length,
		sharesCharge: fixedSet,
	};
	return [...new Set(events.flatMap(({ round }) => round ?? []))].flatMap((round) =>
		honest.map((watched) => {
			const view = new RoundView(recorder, watched);
			const steps = events
				.filter((event) => (event.round ?? round) === round)
				.flatMap((event) => view.map(event));
			return {
				name: `${name}, round ${round}, member ${job.peers.indexOf(watched)}`,
				settings: { ...federation, sessionSize: sessionSizes.get(round) ?? members, sessions: view.sessions },
				steps: steps.filter((step, at) => !isRepeatedMessage(step, steps[at - 1])),
			};
		}),
	);
}

function isRepeatedMessage(step: Step, before: Step | undefined): boolean {
	return MESSAGES.includes(step[0]) && before !== undefined && formatStep(step) === formatStep(before);
}

/** Numbers a round's values, and tells the watched member's deeds from the others'. It judges nothing. */
class RoundView {
	readonly #recorder: Recorder;
	readonly #watched: PeerId;
	readonly #values: {
		readonly hash?: string;
		readonly session: number;
		readonly proposal: string | undefined;
	}[] = [];
	readonly #decisions = new Map<PeerId, number>();
	readonly #revealed = new Set<PeerId>();
	#hasEntered = false;

	constructor(recorder: Recorder, watched: PeerId) {
		this.#recorder = recorder;
		this.#watched = watched;
	}

	get sessions(): number[] {
		return this.#values.map(({ session }) => session);
	}

	map(event: Event): Step[] {
		const { peer } = event;
		const isWatched = peer === this.#watched;
		// After an earlier restart, the member may have got new pair keys.
		if (event.kind === "restart") return isWatched && this.#hasEntered ? [["restart"]] : [];
		this.#hasEntered ||= isWatched;

		switch (event.kind) {
			case "sign": {
				const statement = this.#number(event.statement);
				return isWatched ? [["sign", ...statement], ["sync"]] : [["otherSigns", ...statement]];
			}
			case "certify": {
				const [kind, iteration, value] = this.#number(event.statement);
				const certify: Step = ["certify", kind, iteration, value];
				if (kind === KINDS.final) this.#decisions.set(peer, value);
				return isWatched && kind === KINDS.final ? [certify, ["decide", value], ["sync"]] : [certify];
			}
			case "ownSeed":
				return this.#mapSeed(peer);
			case "share":
				return [[isWatched ? "share" : "otherShares", this.#numberSum(peer, event.session, event.proposal)]];
			default:
				return isWatched ? this.#mapLocal(event) : [];
		}
	}

	/** The model has these only for the watched member. */
	#mapLocal(deed: Deed): Step[] {
		switch (deed.kind) {
			case "send":
				return [["send", ...this.#number(deed.statement)]];
			case "begin":
				return [["begin"], ["sync"]];
			case "charge":
				return [["charge", deed.iteration]];
			case "refund":
				return [["refund", deed.iteration, this.#decisions.get(this.#watched) ?? 0]];
			case "mask":
				return [["mask", deed.session, deed.sizedFor, Number(deed.isRepeat)]];
			case "input":
				return [["input", deed.session]];
			default:
				return [[deed.kind]];
		}
	}

	/** Once the fast sum is decided, a member's own seed is a secret like any other. */
	#mapSeed(peer: PeerId): Step[] {
		const decided = this.#decisions.get(peer) ?? -1;
		if (this.#values[decided]?.session === FAST)
			return [[peer === this.#watched ? "share" : "otherShares", decided]];
		if (peer === this.#watched) return [["seed"]];

		const isNew = !this.#revealed.has(peer);
		this.#revealed.add(peer);
		return isNew ? [["otherSeed"]] : [];
	}

	#number(statement: Statement): [kind: number, iteration: number, value: number] {
		const value = statement.kind === "skip" ? 0 : this.#numberValue(toHex(statement.value));
		return [KINDS[statement.kind], statement.iteration, value];
	}

	#numberValue(hash: string): number {
		const known = this.#values.findIndex((value) => value.hash === hash);
		if (known >= 0) return known;

		const value = this.#recorder.values.get(hash);
		const proposal = value?.sum && toHex(value.sum.proposalHash);
		const session = proposal === undefined ? NO_SUM : this.#recorder.sessions.get(proposal);
		if (value === undefined || session === undefined)
			throw new Error(`No honest member has stored the value ${hash}.`);
		return this.#values.push({ hash, session, proposal }) - 1;
	}

	/** Several values may name one sum, and some secrets name only their session. The sender's decision comes first. */
	#numberSum(peer: PeerId, session: number, proposal: string | undefined): number {
		const fitting = [this.#decisions.get(peer) ?? -1, ...this.#values.keys()].find((index) => {
			const value = this.#values[index];
			return value?.session === session && (proposal ?? value.proposal) === value.proposal;
		});
		return fitting ?? this.#values.push({ session, proposal }) - 1;
	}
}
