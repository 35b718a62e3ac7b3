/**
 * Defends jobs without noise against a differencing attack. After a lost sum, a second sum over other participants would
 * reveal the difference, so the job waits until this organization consents (`althing job continue`).
 */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Checkpoint } from "../checkpoint.ts";
import type { Collector } from "../contract.ts";
import type { RoundRules } from "../roundRules.ts";
import { encodeWriteAhead } from "../writeAhead.ts";

export class Consent {
	readonly #hasNoise: boolean;
	/** The rounds that the organization has consented to. */
	readonly #given: Set<number>;
	#isAwaited = false;

	constructor(hasNoise: boolean, agreed: Iterable<number>) {
		this.#hasNoise = hasNoise;
		this.#given = new Set(agreed);
	}

	get isAwaited(): boolean {
		return this.#isAwaited;
	}

	has(round: number): boolean {
		return this.#given.has(round);
	}

	give(out: Collector, round: number): void {
		this.#given.add(round);
		out.persist(encodeWriteAhead({ kind: "agreed", round }));
	}

	/** Returns whether the round may start. If not, reports once that the job is waiting. */
	allows(out: Collector, start: Checkpoint, rules: RoundRules): boolean {
		const reason = this.#reasonToWait(start, rules);
		if (reason !== undefined && !this.#isAwaited) out.output({ kind: "waits", round: start.round, reason });
		this.#isAwaited = reason !== undefined;
		return !this.#isAwaited;
	}

	/** Asks for consent to continue without participants that must repeat a lost sum and are disconnected. */
	askIfMissing(out: Collector, round: number, rules: RoundRules, connected: ReadonlySet<PeerId>): void {
		const away = rules.requiredSurvivors?.filter((peer) => !connected.has(peer)) ?? [];
		if (away.length === 0) return;
		const reason = `the last sum was lost and had no noise, and ${away.length} of the participants that must repeat it are unreachable`;
		out.output({ kind: "waits", round, reason });
		this.#isAwaited = true;
	}

	#reasonToWait({ round }: Checkpoint, rules: RoundRules): string | undefined {
		if (this.#hasNoise || this.#given.has(round)) return undefined;
		const required = rules.requiredSurvivors;
		if (required === undefined) return undefined;
		if (required.length >= rules.minimumSurvivors) return undefined;
		return "the last sum was lost and had no noise, and too few of its participants are left to repeat it";
	}
}
