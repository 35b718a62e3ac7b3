/** Tracks a job's agreed rounds, for scenarios to wait on and for the summary. */
import { AlthingError } from "../crypto/error.ts";
import { contributionMsOf } from "../src/jobs/keys/commonKeys.ts";
import type { Daemon } from "./daemon.ts";
import { within } from "./deadline.ts";
import type { EventFeed, RoundReport } from "./eventFeed.ts";
import { roundReport } from "./eventFeed.ts";
import type { TrainingJob } from "./job.ts";

/** A round may need several attempts after a kill, as phases time out and coordinators change. */
const MIN_ROUND_TIMEOUT_MS = 90_000;
const PHASES_OF_A_ROUND = 10;

export class Rounds {
	readonly #byRound = new Map<number, Map<Daemon, RoundReport>>();
	readonly #plannedRounds: number;
	readonly #timeoutMs: number;
	readonly #signal: AbortSignal;
	readonly #waiters = new Set<(round: RoundReport) => void>();
	readonly #onReport: (daemon: Daemon, report: RoundReport, isFirst: boolean) => void;
	#latest: RoundReport | undefined;
	/** The rounds in which two nodes reported different survivors. This must stay empty. */
	readonly disagreements: number[] = [];
	/** The rounds that the testnet slowed down, whose timings are meaningless. */
	readonly slowed = new Set<number>();

	/** @param onReport called once for each node's report of each round */
	constructor(
		feed: EventFeed,
		job: string,
		{ training, aggregation }: Pick<TrainingJob, "training" | "aggregation">,
		signal: AbortSignal,
		onReport: (daemon: Daemon, report: RoundReport, isFirst: boolean) => void,
	) {
		this.#plannedRounds = training.rounds;
		const phases = (PHASES_OF_A_ROUND - 1) * aggregation.phaseTimeoutMs + contributionMsOf(aggregation);
		this.#timeoutMs = Math.max(MIN_ROUND_TIMEOUT_MS, phases);
		this.#signal = signal;
		this.#onReport = onReport;
		feed.listen((daemon, event) => {
			const report = roundReport(event, job);
			if (report !== undefined) this.#take(daemon, report);
		});
	}

	/** The latest agreed round, as first reported. */
	get latest(): RoundReport | undefined {
		return this.#latest;
	}

	/** Every node's report of a round. */
	reports(round: number): ReadonlyMap<Daemon, RoundReport> {
		return this.#byRound.get(round) ?? new Map();
	}

	/** All round numbers, in ascending order. */
	get agreed(): readonly number[] {
		return [...this.#byRound.keys()].sort((a, b) => a - b);
	}

	/**
	 * Waits for the first round that satisfies `wanted`, starting with the latest. The timeout restarts with
	 * each round.
	 * @throws AlthingError `testnet.timeout` if the job stalls, or `testnet.too_few_rounds` if it ends first
	 */
	async next(what: string, wanted: (round: RoundReport) => boolean): Promise<RoundReport> {
		if (this.#latest !== undefined && wanted(this.#latest)) return this.#latest;
		for (;;) {
			if (this.#latest !== undefined && this.#latest.round >= this.#plannedRounds) {
				throw new AlthingError(
					"testnet.too_few_rounds",
					`All ${this.#plannedRounds} rounds ended while waiting for ${what}. Increase --rounds.`,
				);
			}
			const { promise: coming, resolve } = Promise.withResolvers<RoundReport>();
			this.#waiters.add(resolve);
			try {
				const round = await within(coming, {
					what: `${what} (latest round: ${this.#latest?.round ?? "none"})`,
					timeoutMs: this.#timeoutMs,
					signal: this.#signal,
				});
				if (wanted(round)) return round;
			} finally {
				this.#waiters.delete(resolve);
			}
		}
	}

	/** Waits until the job has reached `round`. */
	reached(round: number): Promise<RoundReport> {
		return this.next(`round ${round}`, (view) => view.round >= round);
	}

	#take(daemon: Daemon, report: RoundReport): void {
		let reports = this.#byRound.get(report.round);
		const isFirst = reports === undefined;
		if (reports === undefined) {
			reports = new Map();
			this.#byRound.set(report.round, reports);
		}
		if (reports.has(daemon)) return;
		const other = [...reports.values()][0];
		reports.set(daemon, report);
		// Without a coordinator, each node has its own cohort.
		if (other?.coordinator !== undefined && other.survivors.join() !== report.survivors.join()) {
			this.disagreements.push(report.round);
		}
		this.#onReport(daemon, report, isFirst);
		if (!isFirst || report.round < (this.#latest?.round ?? 0)) return;
		this.#latest = report;
		for (const resolve of [...this.#waiters]) resolve(report);
	}
}
