/** Connects a round's fast session to its consensus and its write-ahead records. */

import type { AggregationConfig, AggregationOutput } from "../configuration/configuration.ts";
import type { FastEffects } from "../fast/session.ts";
import { canonical } from "../wire/statements.ts";
import { type Attempts, relayLocal, type SumCollector } from "./attempts.ts";
import { FastPath } from "./fastPath.ts";
import type { NamedSum, SumDecision } from "./sumDecision.ts";
import type { SecureSumOptions } from "./sumOptions.ts";

/** Prefixes the fast session's timers and tasks, as the iteration does those of a full one. */
export const FAST = "fast/";

export class FastAttempt {
	readonly #options: SecureSumOptions;
	readonly #decision: SumDecision;
	readonly #attempts: Attempts;
	#path: FastPath | undefined;

	constructor(options: SecureSumOptions, decision: SumDecision, attempts: Attempts) {
		this.#options = options;
		this.#decision = decision;
		this.#attempts = attempts;
	}

	/** Absent until the starting state is known, and if the round cannot have a fast session. */
	get path(): FastPath | undefined {
		return this.#path;
	}

	/** @param config of the full session of iteration 0 */
	prepare(config: AggregationConfig): void {
		const { fast, records } = this.#options;
		const hadBegun = records.some((record) => record.fast);
		this.#path = fast && FastPath.of(config, fast, hadBegun);
	}

	holds({ iteration, proposalHash }: NamedSum): boolean {
		return iteration === 0 && this.#path?.accepts(proposalHash) === true;
	}

	/** Whether this member knows that the decided sum is a fast one. */
	get isDecided(): boolean {
		const sum = this.#decision.value?.sum;
		return sum?.iteration === 0 && this.#path?.session?.knows(sum.proposalHash) === true;
	}

	/** Begins the session or declines it. Call it only while iteration 0 is open and has no full session. */
	begin(out: SumCollector): void {
		const path = this.#path;
		if (path === undefined) return;
		const effects = this.#decision.records.length === 0 ? path.begin(this.#decision.alive) : undefined;
		if (effects !== undefined) {
			const leads = this.#decision.leader === this.#options.self.peer;
			this.#decision.write(
				{ kept: [], values: [], fast: true, ...(leads && { coordinated: 0 }) },
				undefined,
				out,
			);
			this.#decision.postponeHeartbeat();
		}
		this.relay(out, effects ?? path.decline());
	}

	relay(out: SumCollector, effects: FastEffects = {}): void {
		for (const { to, message, blob } of effects.send ?? [])
			if (this.#options.fast?.isAllowedBy(to)) out.send(to, { kind: "fast", body: canonical(message) }, blob);
		relayLocal(out, FAST, effects);
		// The leader cannot check this node's shares, so their dealer could get one leader after another replaced.
		if (this.#path?.session?.hasBadShare) this.#options.fast?.keys.forgo();
		for (const output of effects.output ?? []) this.#heed(out, output);
	}

	#heed(out: SumCollector, output: AggregationOutput): void {
		const fastSet = this.#path?.set;
		if (output.kind === "input_wanted") {
			this.#attempts.isFastAsking = true;
			this.#decision.progressed();
			out.output({ ...output, iteration: 0, fastSet });
		} else if (output.kind === "released") out.output({ ...output, iteration: 0, isFast: true, fastSet });
		else if (output.kind === "accepted") this.#attempts.accepted(out, 0, output, { fast: true });
		// If nothing was proposed, a full session can take over the iteration.
		else if (output.kind === "given_up" && this.#path?.session?.accepted === undefined) this.#path?.leave();
		else this.#attempts.heed(out, 0, output);
	}

	/** Reveals the self seed once this member has finalized the fast proposal that it holds. */
	revealEarly(out: SumCollector): void {
		const session = this.#path?.session;
		if (session?.accepted !== undefined && this.#decision.mayRevealSeed((sum) => this.holds(sum)))
			this.relay(out, session.revealSeed());
	}
}
