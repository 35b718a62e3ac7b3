/**
 * Prints a job's progress: one line per round once all running nodes have reported it, and notable events in
 * between.
 */

import type { NodeEvent } from "../node/api/call.ts";
import { bytesText, printable } from "../node/cli/common/text.ts";
import { accuracyText, lossText, namedText } from "../src/techniques/training/evaluation/metricText.ts";
import { Smoother } from "../src/techniques/training/evaluation/smoothing.ts";
import type { Daemon } from "./daemon.ts";
import type { RoundReport } from "./eventFeed.ts";
import type { Reporter } from "./reporter.ts";

/** The cost of one round, aggregated from each node's report of its own cost. */
export interface RoundCosts {
	/** The mean per participant. */
	readonly bytesSent: number;
	readonly bytesReceived: number;
	readonly cpuSeconds: number | undefined;
	/** The longest wait of any node. */
	readonly seconds: number;
}

/** Counts only the round's survivors, because nodes that are catching up have different costs. */
export function roundCosts(reports: ReadonlyMap<Daemon, RoundReport>): RoundCosts {
	const taking = [...reports]
		.filter(([daemon, { survivors }]) => survivors.includes(daemon.peer))
		.map(([, report]) => report);
	const cpu = taking.map(({ cpuSeconds }) => cpuSeconds).filter((value) => value !== undefined);
	return {
		bytesSent: mean(taking.map(({ bytesSent }) => bytesSent)),
		bytesReceived: mean(taking.map(({ bytesReceived }) => bytesReceived)),
		cpuSeconds: cpu.length === 0 ? undefined : mean(cpu),
		seconds: Math.max(0, ...taking.map(({ seconds }) => seconds)),
	};
}

const COLUMNS = [
	["round", 7],
	["coordinator", 30],
	["cohort", 8],
	["survivors", 11],
	["loss", 23],
	["accuracy", 25],
	["epsilon", 9],
	["sent each", 11],
	["seconds", 7],
] as const;

/** The columns that stay empty for a Flower or FLARE project, which reports its own metrics. */
const NOT_FOR_APPS = new Set<string>(["coordinator", "cohort", "loss", "accuracy", "epsilon"]);

export class Progress {
	readonly #isApp: boolean;
	readonly #daemons: readonly Daemon[];
	readonly #reporter: Reporter;
	readonly #plannedRounds: number;
	#pending: { readonly round: number; readonly reports: ReadonlyMap<Daemon, RoundReport> } | undefined;
	#headed = false;
	readonly #curve = new Smoother<RoundReport>();
	/** The messages already printed. Most events are reported by every node. */
	readonly #told = new Set<string>();

	constructor(daemons: readonly Daemon[], plannedRounds: number, reporter: Reporter, isApp = false) {
		this.#isApp = isApp;
		this.#daemons = daemons;
		this.#plannedRounds = plannedRounds;
		this.#reporter = reporter;
	}

	/** Handles a node's report of a round. `reports` is a live map of all reports of that round. */
	report(round: number, reports: ReadonlyMap<Daemon, RoundReport>): void {
		if (this.#pending !== undefined && this.#pending.round < round) this.flush();
		if (this.#pending === undefined) {
			// Nodes that are catching up report rounds that have already been printed.
			if (reports.size > 1) return;
			this.#pending = { round, reports };
		}
		if (round !== this.#pending.round) return;
		if (this.#daemons.every((daemon) => !daemon.running || reports.has(daemon))) this.flush();
	}

	/** Prints the pending round without waiting for more reports. */
	flush(): void {
		const pending = this.#pending;
		this.#pending = undefined;
		const first = pending?.reports.values().next().value;
		if (pending === undefined || first === undefined) return;
		const costs = roundCosts(pending.reports);
		const { cohort, survivors, term } = first;
		const name = (peer: string) => this.#nameOf(peer);
		const missing = cohort.filter((peer) => !survivors.includes(peer)).map(name);
		const loss = first.evaluationLoss ?? first.trainingLoss;
		const epsilon = Math.max(...[...pending.reports.values()].map(({ epsilonSpent }) => epsilonSpent));
		if (!this.#headed) {
			this.#headed = true;
			this.#reporter.text(this.#aligned(COLUMNS.map(([title]) => title)));
		}
		const shown = this.#curve.next(first);
		const cells = [
			`${pending.round}/${this.#plannedRounds}`,
			first.coordinator === undefined ? "none" : name(first.coordinator),
			String(cohort.length),
			String(survivors.length),
			lossText({ ...shown, evaluationLoss: shown.evaluationLoss ?? first.trainingLoss }) ?? "-",
			accuracyText(shown) ?? (shown.tooNoisy ? "too noisy" : "-"),
			epsilon === 0 ? "-" : epsilon.toFixed(2),
			bytesText(Math.round(costs.bytesSent)),
			costs.seconds.toFixed(1),
		];
		const row = this.#aligned(cells);
		const leftOut = (first.leftOut ?? []).map(name);
		const excluded = (first.excluded ?? []).map(name);
		const remarks = [
			...[namedText(first) ?? []].flat(),
			...(shown.smoothedPoints === undefined ? [] : [`mean of ${shown.smoothedPoints} evaluations`]),
			...(missing.length === 0 ? [] : [`without ${missing.join(", ")}`]),
			...(leftOut.length === 0 ? [] : [`rule leaves out ${leftOut.join(", ")}`]),
			...(excluded.length === 0 ? [] : [`excluded ${excluded.join(", ")}`]),
		];
		this.#reporter.say("round", remarks.length === 0 ? row : `${row}  ${remarks.join("; ")}`, {
			round: pending.round,
			attempt: first.attempt,
			term,
			coordinator: first.coordinator,
			coordinatorName: first.coordinator === undefined ? undefined : name(first.coordinator),
			cohort: cohort.map(name),
			survivors: survivors.map(name),
			...(leftOut.length === 0 ? {} : { leftOut }),
			...(excluded.length === 0 ? {} : { excluded }),
			loss,
			accuracy: first.accuracy,
			namedMetrics: first.namedMetrics,
			tooNoisy: first.tooNoisy,
			accuracyInterval: first.accuracyInterval,
			epsilonSpent: epsilon,
			bytesSentPerParticipant: Math.round(costs.bytesSent),
			bytesReceivedPerParticipant: Math.round(costs.bytesReceived),
			cpuSecondsPerParticipant: costs.cpuSeconds,
			seconds: costs.seconds,
		});
	}

	#aligned(cells: readonly string[]): string {
		const roundWidth = `${this.#plannedRounds}/${this.#plannedRounds}  `.length;
		const padded = COLUMNS.map(([, width], i) => cells[i]?.padEnd(Math.max(width, i === 0 ? roundWidth : 0)));
		return padded.filter((_, i) => !(this.#isApp && NOT_FOR_APPS.has(COLUMNS[i]![0]))).join("");
	}

	/** Prints a notable event once, however many nodes report it. */
	event(daemon: Daemon, { type, data }: NodeEvent): void {
		const told = describe(type, data, (peer) => this.#nameOf(peer));
		if (told === undefined || this.#told.has(told)) return;
		this.#told.add(told);
		const round = typeof data.round === "number" ? { round: data.round + 1 } : {};
		this.#reporter.say(
			type,
			`   ${printable(told)} (reported by ${daemon.name})`,
			{ organization: daemon.name, ...data, ...round },
			"faint",
		);
	}

	#nameOf(peer: string): string {
		return this.#daemons.find((daemon) => daemon.peer === peer)?.name ?? peer;
	}
}

/** Returns a sentence for an event worth showing. */
function describe(
	type: string,
	{ round, reason, message, peer, state }: NodeEvent["data"],
	nameOf: (peer: string) => string,
): string | undefined {
	const where = `round ${typeof round === "number" ? round + 1 : "unknown"}`;
	switch (type) {
		case "job.retry":
			return `${where}: retried or fetched: ${reason}`;
		case "job.withdrawn":
			return `${where}: withdrawn: ${reason}`;
		case "job.fault":
			return `fault of ${typeof peer === "string" ? nameOf(peer) : "somebody"}: ${message}`;
		case "job.ring":
			return String(message);
		case "job.state":
			return `the job is ${state}${reason === undefined ? "" : `: ${reason}`}`;
		default:
			return undefined;
	}
}

function mean(values: readonly number[]): number {
	return values.length === 0 ? 0 : values.reduce((sum, value) => sum + value, 0) / values.length;
}
