/** Records what a round's sessions report, fast or full, and passes it on to consensus and to the caller. */
import type { ByteParts } from "#crypto/encoding/byteParts.ts";
import type { Effects, PeerId } from "../../contract.ts";
import type { EffectCollector } from "../../effects.ts";
import type { AggregationOutput } from "../configuration/configuration.ts";
import type { AggregationTask } from "../tasks/tasks.ts";
import type { NamedSum, SumDecision, SumWriteAhead } from "./sumDecision.ts";
import type { SumMessage, SumRecord } from "./sumMessages.ts";
import type { SecureSumOptions } from "./sumOptions.ts";
import type { SumOutput } from "./sumOutput.ts";

export type SumCollector = EffectCollector<SumMessage, AggregationTask, SumOutput, SumWriteAhead>;

export class Attempts {
	/** The stored secrets of each iteration whose proposal this member has accepted. */
	readonly held: Map<number, ByteParts>;
	/** This member's proposals as leader. */
	readonly proposed = new Map<number, NamedSum>();
	readonly confirmed = new Set<number>();
	/** In buffered rounds, the idle seats that coordinators have reported so far. */
	readonly idleSeats = new Map<PeerId, number>();
	/** Whether the fast session was the last to ask for the input. */
	isFastAsking = false;

	readonly #options: SecureSumOptions;
	readonly #decision: SumDecision;
	/** The (other coordinator, reported member) pairs seen so far. Each pair counts once. */
	readonly #reported = new Set<string>();
	#stoodIn = 0;
	#gaveUp = -1;

	constructor(options: SecureSumOptions, decision: SumDecision) {
		this.#options = options;
		this.#decision = decision;
		this.held = new Map(options.held);
	}

	heed(out: SumCollector, iteration: number, output: AggregationOutput): void {
		switch (output.kind) {
			case "phase":
			case "input_wanted":
			case "released":
				this.#decision.progressed();
				out.output({ ...output, iteration });
				return;
			case "spoiled":
			case "failed":
				out.output(output);
				return;
			case "roster_signed":
				this.#decision.write({ kept: [], values: [], coordinated: iteration }, undefined, out);
				return;
			case "idle_seats":
				this.#countIdle(this.#options.leaderOf(iteration), output.members);
				return;
			case "proposed":
				this.proposed.set(iteration, { iteration, proposalHash: output.hash });
				return;
			case "accepted":
				this.accepted(out, iteration, output);
				return;
			case "confirmed":
				this.confirmed.add(iteration);
				return;
			case "given_up":
				this.giveUp(out, iteration, output.reason);
		}
	}

	accepted(
		out: SumCollector,
		iteration: number,
		{ hash, held }: Extract<AggregationOutput, { kind: "accepted" }>,
		marks: Pick<SumRecord, "fast"> = {},
	): void {
		this.#decision.learn(this.#decision.valueOf({ iteration, proposalHash: hash }));
		this.held.set(iteration, held);
		this.#decision.write({ kept: [], values: [], held: iteration, ...marks }, held, out);
	}

	#countIdle(coordinator: PeerId, members: readonly PeerId[]): void {
		for (const member of members) {
			const report = `${coordinator} ${member}`;
			if (this.#reported.has(report)) continue;
			if (coordinator !== this.#options.self.peer) this.#reported.add(report);
			this.idleSeats.set(member, (this.idleSeats.get(member) ?? 0) + 1);
		}
	}

	giveUp(out: SumCollector, iteration: number, reason: string): void {
		if (!this.#decision.isOpen(iteration)) return;
		this.#gaveUp = iteration;
		out.output({ kind: "skipped", iteration, reason });
		this.#decision.skip(out);
	}

	/** Reports the iteration that this member has just left, unless it gave that up itself. */
	entered(out: SumCollector): void {
		const { iteration } = this.#decision;
		const before = this.#stoodIn;
		this.#stoodIn = iteration;
		if (before !== iteration && before !== this.#gaveUp && this.#decision.isOpen(iteration))
			out.output({
				kind: "skipped",
				iteration: before,
				reason: "its leader gave up, was silent or was too slow",
			});
	}
}

/** Forwards a session's timers, tasks and faults, with ids under its own prefix. */
export function relayLocal(
	out: SumCollector,
	prefix: string,
	effects: Effects<unknown, AggregationTask, unknown>,
): void {
	for (const { id, afterMs } of effects.setTimer ?? []) out.timer(prefix + id, afterMs);
	for (const { id, task } of effects.work ?? []) out.work(prefix + id, task);
	for (const fault of effects.faults ?? []) out.fault(fault);
}
