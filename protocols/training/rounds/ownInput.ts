/** Supplies this node's input to the current round: trains, has the budget charged, and hands the vector to the sum. */
import type { SumEffects, SumOutput } from "../../aggregation/index.ts";
import type { CheckpointChain } from "../checkpointChain.ts";
import type { Collector, TrainingJobOptions, TrainingTaskResult } from "../contract.ts";
import { Contribution } from "./contribution.ts";
import type { OpenRounds, Round } from "./openRounds.ts";
import { Preparation } from "./preparation.ts";

/** Processes the effects of one step of a round's sum. */
type Relay = (out: Collector, round: number, effects: SumEffects, nowMs: number) => void;

type Options = Pick<
	TrainingJobOptions,
	"self" | "fixedSet" | "buffer" | "isTransient" | "phaseTimeoutMs" | "contributionTimeoutMs"
>;

export class OwnInput {
	readonly #options: Options;
	readonly #chain: Pick<CheckpointChain, "head" | "hasInputs">;
	readonly #rounds: Pick<OpenRounds, "get" | "nameOf">;
	readonly #relay: Relay;
	readonly #contribution = new Contribution((round) => this.#rounds.nameOf(round));
	/** Only in buffered rounds. */
	readonly #preparation: Preparation | undefined;
	/** Whether training has failed in this round for a reason that may have passed. */
	#mayRetry = false;
	/** How often training has failed in this round, and when it last did. */
	#failures = { count: 0, atMs: 0 };

	constructor(
		options: Options,
		chain: Pick<CheckpointChain, "head" | "hasInputs">,
		rounds: Pick<OpenRounds, "get" | "nameOf">,
		relay: Relay,
	) {
		this.#options = options;
		this.#chain = chain;
		this.#rounds = rounds;
		this.#relay = relay;
		this.#preparation = options.buffer && new Preparation();
	}

	get mayHaveLeft(): boolean {
		return this.#contribution.mayHaveLeft;
	}

	get isAwaited(): boolean {
		return this.#contribution.isAwaited;
	}

	begin(out: Collector, { rules }: Round, nowMs: number): void {
		const { head } = this.#chain;
		const { peer } = this.#options.self;
		this.#mayRetry = false;
		this.#failures = { count: 0, atMs: 0 };
		if (this.#preparation !== undefined) {
			this.#contribution.begin(head, undefined);
			this.#preparation.begin(out, head, rules.buffer?.oldestVersion(peer) ?? 0);
			this.#offer(out, nowMs);
			return;
		}
		this.#contribution.begin(head, {
			state: head.state,
			isNarrow: rules.narrow !== undefined,
			length: rules.scheduledLength,
		});
	}

	/**
	 * Starts training if this node is selected. Otherwise it starts when a later iteration asks for the input. Call it
	 * after the sum has started: a fast session asks at once, and its members size the noise.
	 */
	train(out: Collector, round: Round): void {
		const { rules, sum } = round;
		if (this.#preparation !== undefined || this.#rounds.get(this.#chain.head.round) !== round) return;
		const isInvited = rules.invitedTo(sum.iteration).includes(this.#options.self.peer);
		if (isInvited && sum.certificate === undefined) this.#contribution.compute(out);
	}

	/** An iteration's session asks for the input. */
	wanted(
		out: Collector,
		{ iteration, fastSet }: Extract<SumOutput, { kind: "input_wanted" }>,
		nowMs: number,
	): void {
		// No sum can complete without this node, so a failure must not keep it out of the round for good.
		if (this.#options.fixedSet) this.#contribution.rejoin();
		this.#contribution.want(out, iteration, fastSet);
		this.#provide(out, nowMs);
		this.#reportAbsence(out, nowMs);
	}

	/**
	 * An iteration has failed, so the round may need this node. Training that failed gave no vector, and the next one is
	 * charged like any other.
	 */
	skipped(out: Collector): void {
		if (!this.#mayRetry || !this.#chain.hasInputs) return;
		this.#mayRetry = false;
		if (this.#preparation === undefined) this.#contribution.rejoin();
		else this.#preparation.ensure(out);
	}

	/**
	 * Trains again if a session still waits for the input a while after training failed. With a long contribution
	 * timeout, the iteration might not be skipped for an hour. The pause doubles with each failure.
	 */
	retryIfAwaited(out: Collector, nowMs: number): void {
		const { phaseTimeoutMs, contributionTimeoutMs = phaseTimeoutMs } = this.#options;
		if (!this.#mayRetry || !this.#chain.hasInputs || contributionTimeoutMs <= phaseTimeoutMs) return;
		const { count, atMs } = this.#failures;
		if (nowMs - atMs < phaseTimeoutMs * 2 ** (count - 1)) return;
		const iteration = this.#contribution.missedBy;
		const sum = this.#rounds.get(this.#chain.head.round)?.sum;
		if (iteration === undefined || !sum?.isOpen(iteration) || sum.certificate !== undefined) return;

		this.#mayRetry = false;
		this.#contribution.repeat(out);
	}

	/** A training or charge task of the current round has finished. @param iteration the one that a charge was for */
	completed(out: Collector, result: TrainingTaskResult | Error, iteration: number, nowMs: number): void {
		if (result instanceof Error) {
			this.#failures = { count: this.#failures.count + 1, atMs: nowMs };
			this.#preparation?.spend();
			this.#withdraw(out, result);
			this.#reportAbsence(out, nowMs);
			return;
		}
		if (result.kind === "contribution") this.#contribution.computed(result.output);
		else if (result.kind === "charged") this.#contribution.charged(iteration, result.output);
		this.#provide(out, nowMs);
	}

	/** Buffered rounds: training from this model version has finished. */
	prepared(out: Collector, version: number, result: TrainingTaskResult | Error, nowMs: number): void {
		if (!this.#chain.hasInputs) return;
		if (result instanceof Error) {
			this.#preparation?.failed();
			this.#withdraw(out, result);
		} else if (this.#preparation?.prepared(out, version) === true) this.#offer(out, nowMs);
	}

	/** The input cannot be computed at the moment. */
	absent(out: Collector, nowMs: number): void {
		this.#contribution.absent();
		this.#reportAbsence(out, nowMs);
	}

	#withdraw(out: Collector, error: Error): void {
		this.#mayRetry = this.#options.isTransient?.(error) ?? false;
		this.#contribution.withdraw(out, error);
	}

	/** Buffered rounds: offers the update that is ready, if any. */
	#offer(out: Collector, nowMs: number): void {
		const version = this.#preparation?.ready;
		const { head } = this.#chain;
		const round = this.#rounds.get(head.round);
		if (version === undefined || round === undefined) return;
		this.#contribution.begin(head, { version, state: head.state });
		this.#relay(out, head.round, round.sum.offer(version, nowMs), nowMs);
	}

	/** `take` yields the vector only after its charge is durable, so no unpaid input leaves the node. */
	#provide(out: Collector, nowMs: number): void {
		const taken = this.#contribution.take(out);
		const { round: number } = this.#chain.head;
		const round = this.#rounds.get(number);
		if (taken === undefined || round === undefined) return;
		this.#preparation?.spend();
		const { iteration, vector, fast, publicPart } = taken;
		if (!round.sum.isOpen(iteration)) return;
		this.#contribution.given();
		this.#relay(out, number, round.sum.provideInput(iteration, vector, nowMs, publicPart, fast), nowMs);
	}

	/** Notifies a session that is waiting for an input that will not come, unless it cannot do without. */
	#reportAbsence(out: Collector, nowMs: number): void {
		if (this.#options.fixedSet) return;
		const { round: number } = this.#chain.head;
		const iteration = this.#contribution.missedBy;
		const sum = this.#rounds.get(number)?.sum;
		if (iteration !== undefined && sum?.isOpen(iteration) === true)
			this.#relay(out, number, sum.absent(iteration, nowMs), nowMs);
	}
}
