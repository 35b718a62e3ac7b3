/** A participant that runs recovery alone. It answers `state_wanted` in parts, as the daemon does for a large state. */
import type { Effects, Machine, PeerId } from "#protocols/contract.ts";
import type { Electorate } from "#protocols/decision/index.ts";
import { EffectCollector } from "#protocols/effects.ts";
import type { Checkpoint } from "#protocols/training/checkpoint.ts";
import type { Collector } from "#protocols/training/contract.ts";
import type { TrainingMessage } from "#protocols/training/index.ts";
import { Membership } from "#protocols/training/membership.ts";
import { ASK_MS, CatchUp } from "#protocols/training/recovery/catchUp.ts";
import { Recovery } from "#protocols/training/recovery/recovery.ts";
import { answerInParts } from "../shared/stateInParts.ts";

type Step = Effects<TrainingMessage, never, never>;

export class Member implements Machine<TrainingMessage, never, never, never> {
	readonly chain: { head: Checkpoint; readonly certified: Checkpoint; readonly proof: undefined };
	readonly catchUp: CatchUp;
	readonly #others: readonly PeerId[];
	readonly #recovery: Recovery;

	constructor(self: PeerId, electorate: Electorate, certified: Checkpoint, head: Checkpoint) {
		const chain = { head, certified, proof: undefined };
		const electorateOf = () => electorate;
		this.chain = chain;
		this.catchUp = new CatchUp(
			{ federationId: "ab".repeat(32), jobId: "job", self, electorateOf },
			() => chain,
		);
		this.#others = electorate.members.filter((peer) => peer !== self);
		const membership = new Membership({ self: { peer: self }, electorate } as never);
		const advance = (_out: Collector, _record: unknown, next: Checkpoint) => (chain.head = next);
		// No round runs here, so there is none to concede.
		const rounds = { advance, concede: () => {} };
		this.#recovery = new Recovery({ catchUp: this.catchUp, membership, chain, rounds } as never);
	}

	start(): Step {
		return step((out) => {
			for (const peer of this.#others) this.catchUp.sendStatus(out, peer, true);
			out.timer("poll", ASK_MS);
		});
	}

	receive(from: PeerId, message: TrainingMessage, nowMs: number, blob?: Uint8Array): Step {
		return message.kind === "sum" || message.kind === "working" || message.kind === "result"
			? {}
			: step((out) => this.#recovery.receive(out, from, message, nowMs, blob));
	}

	expired(timerId: string, nowMs: number): Step {
		return step((out) => {
			this.#recovery.poll(out, nowMs);
			out.timer(timerId, ASK_MS);
		});
	}

	completed(): Step {
		return {};
	}
}

function step(run: (out: Collector) => void): Step {
	const out: Collector = new EffectCollector();
	run(out);
	for (const output of out.effects().output ?? [])
		if (output.kind === "state_wanted") answerInParts(out, output, output.state as Uint8Array);
	const { send, setTimer, faults } = out.effects();
	return { send, setTimer, faults };
}
