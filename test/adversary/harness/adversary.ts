/** Plays the cheaters of one run: their machines are honest, and their messages are replaced on the way out. */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Envelope } from "#testnet/simulate/machines.ts";
import { isSame } from "./changes.ts";
import { type Case, type Deviation, stepOf } from "./deviation.ts";
import { contentOf } from "./fields.ts";
import { Forger } from "./forgery.ts";
import { type Catalogue, kindOf } from "./schemas.ts";
import type { Run, Target } from "./target.ts";

/** Covers the latency of a question and of its answer. */
const DEADLINE_MARGIN_MS = 100;
/** More than any protocol should allow, and enough to read a 64-bit value one bit at a time. */
const MAX_RESTARTS = 70;

/** A message that a cheater's machine sent. */
export interface Sent<Message> {
	readonly envelope: Envelope<Message>;
	readonly step: string;
	readonly occurrence: number;
	/** Length of `known` at that time. */
	readonly knownCount: number;
}

interface Progress {
	readonly deviation: Deviation;
	readonly begun: Set<PeerId>;
	readonly restarting: Set<PeerId>;
	firstReceiver?: PeerId;
	restarts: number;
	hasActed: boolean;
}

export class Adversary<Message> {
	/** Every message as it travelled. */
	readonly traffic: Envelope<Message>[] = [];
	/** The messages that cheaters received, and those that their machines sent. */
	readonly known: Envelope<Message>[] = [];
	readonly sent: Sent<Message>[] = [];
	readonly forger: Forger<Message>;
	readonly #target: Target<Message>;
	readonly #run: Run<Message>;
	readonly #progress: readonly Progress[];
	readonly #counts = new Map<string, number>();

	constructor(
		target: Target<Message>,
		catalogue: Catalogue,
		run: Run<Message>,
		{ cheaters, deviations }: Case,
	) {
		this.#target = target;
		this.#run = run;
		this.forger = new Forger(run, catalogue, cheaters);
		this.#progress = deviations.map((deviation) => ({
			deviation,
			begun: new Set(),
			restarting: new Set(),
			restarts: 0,
			hasActed: false,
		}));
		run.simulation.intercept((envelope) => {
			const travelling = this.#intercept(envelope);
			this.traffic.push(...travelling);
			return travelling;
		});
		run.simulation.onThrow((peer, error) => {
			// A cheater's machine does not know what was sent in its name, so the answers may break it.
			if (!this.forger.cheaters.includes(peer)) throw error;
		});
	}

	/** Whether every deviation changed something. */
	get hasActed(): boolean {
		return this.#progress.every(({ hasActed }) => hasActed);
	}

	#intercept(envelope: Envelope<Message>): readonly Envelope<Message>[] {
		const { from, to, message } = envelope;
		const { cheaters } = this.forger;
		if (from === to) return [envelope];
		if (!cheaters.includes(from)) {
			if (cheaters.includes(to)) this.known.push(envelope);
			return [envelope];
		}
		const step = stepOf(this.#target, message);
		const link = `${from} ${to} ${step}`;
		const occurrence = this.#counts.get(link) ?? 0;
		this.#counts.set(link, occurrence + 1);
		const sent = { envelope, step, occurrence, knownCount: this.known.length };
		this.sent.push(sent);
		let travelling = [envelope];
		for (const progress of this.#progress)
			if (this.#applies(progress, sent))
				travelling = travelling.flatMap((one) => {
					const instead = this.#act(progress, one);
					if (instead === undefined) return [one];
					progress.hasActed = true;
					return progress.deviation.audience === "twice" ? [one, ...instead] : instead;
				});
		this.known.push(envelope);
		return travelling;
	}

	#applies(progress: Progress, { envelope: { from, to }, step, occurrence }: Sent<Message>): boolean {
		const { deviation, begun, restarting } = progress;
		const isAtStep = step === deviation.step && occurrence >= deviation.occurrence;
		if (isAtStep) begun.add(from);
		const lasts = deviation.action === "silent" || deviation.action === "slow" || restarting.has(from);
		if (!isAtStep && !(lasts && begun.has(from))) return false;
		if (deviation.audience === "all" || deviation.audience === "twice") return true;
		if (!this.forger.honest.includes(to)) return false;
		progress.firstReceiver ??= to;
		return (to === progress.firstReceiver) === (deviation.audience === "one");
	}

	/** What travels instead of a message, or `undefined` where the deviation does not apply to it. */
	#act(progress: Progress, envelope: Envelope<Message>): Envelope<Message>[] | undefined {
		const { action, path } = progress.deviation;
		const { deadlineMs } = this.#target;
		if (path !== undefined) {
			const value = this.forger.valueFor(envelope, path, action, this.known);
			const forged = value === undefined ? undefined : this.forger.forge(envelope, path, value);
			return forged && [forged];
		}
		switch (action) {
			case "drop":
			case "silent":
				return [];
			case "late":
			case "slow":
				return this.#later(envelope, deadlineMs - DEADLINE_MARGIN_MS);
			case "too-late":
				return this.#later(envelope, deadlineMs + DEADLINE_MARGIN_MS);
			case "repeat":
				this.#later(envelope, DEADLINE_MARGIN_MS);
				this.#later(envelope, deadlineMs);
				return [envelope, envelope];
			case "replay":
			case "reflect":
			case "misdirect": {
				const other = substituteFor(action, envelope, this.known);
				return other && [other];
			}
			case "restart":
			case "restart-blank":
			case "restart-always":
				return this.#restart(progress, envelope);
			default:
				throw new Error(`There is no deviation "${action}".`);
		}
	}

	#later(envelope: Envelope<Message>, afterMs: number): [] {
		const { simulation } = this.#run;
		simulation.at(simulation.nowMs + afterMs, () => {
			this.traffic.push(envelope);
			simulation.inject(envelope);
		});
		return [];
	}

	/** `restart-always` withholds its messages and first waits for those of the others, as an attacker who reads them would. */
	#restart(progress: Progress, envelope: Envelope<Message>): Envelope<Message>[] | undefined {
		const { deviation, restarting } = progress;
		const { simulation, members } = this.#run;
		const { from } = envelope;
		const isAlways = deviation.action === "restart-always";
		if (!restarting.has(from)) {
			if (progress.restarts >= (isAlways ? MAX_RESTARTS : this.forger.cheaters.length)) return undefined;
			progress.restarts++;
			restarting.add(from);
			simulation.at(simulation.nowMs + (isAlways ? DEADLINE_MARGIN_MS : 0), () => {
				restarting.delete(from);
				this.#run.restart?.(members.indexOf(from), deviation.action !== "restart");
			});
		}
		return isAlways ? [] : [envelope];
	}
}

/** A different valid message of the same kind: an earlier one, another member's, or one meant for another receiver. */
export function substituteFor<Message>(
	action: "replay" | "reflect" | "misdirect",
	envelope: Envelope<Message>,
	known: readonly Envelope<Message>[],
): Envelope<Message> | undefined {
	const found = known.findLast(({ from, to, message }, at) => {
		const source = from !== envelope.from ? "reflect" : to === envelope.to ? "replay" : "misdirect";
		if (source !== action || kindOf(message) !== kindOf(envelope.message)) return false;
		return !isSame(contentOf(known[at] as Envelope<Message>), contentOf(envelope));
	});
	return found && { ...found, from: envelope.from, to: envelope.to };
}
