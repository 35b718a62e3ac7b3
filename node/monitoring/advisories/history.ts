/** Folds the audit log into which software made each result. It goes by the order of entries, and never by a clock. */
import type { Entry } from "#src/audit/entry.ts";
import type { ResultKind } from "../../api/operations/advisories.ts";

export const HISTORY_TYPES = [
	"log.began",
	"node.started",
	"data.added",
	"data.extended",
	"data.used",
	"job.proposed",
	"job.started",
	"job.ended",
	"release.made",
	"backup.job_missed",
	"backup.restored",
	"model.exported",
	"observed.attack",
	"key.changed",
	"peer.blamed",
	"report.made",
] as const;

/** The run that stands for the time before the log. Only release 0.1 kept none. */
export const BEFORE_LOG = 0;

export interface Trace {
	/** The runs of this node that had a part in it, as indices of {@link History.software}. */
	readonly runs: Set<number>;
	/** The registrations that it read. */
	readonly read: Set<Registration>;
}

export interface Registration extends Trace {
	readonly name: string;
}

export interface JobTrace extends Trace {
	/** What the other participants stated as their software at its start, and at an earlier job's. Undefined is unknown. */
	readonly peers: Set<string | undefined>;
	readonly peersBefore: Set<string | undefined>;
	name?: string;
	proposedIn?: number;
	hasStarted?: true;
	isCompleted?: true;
	/** Set if it went on after the backup from which this node was restored. */
	wasMissed?: true;
	/** The first round that this node saw, and the first to which it contributed. */
	firstRound?: number;
	firstOwnRound?: number;
}

interface OtherTrace extends Trace {
	readonly kind: ResultKind;
	readonly id: string;
	readonly name: string;
}

/** It is stored as a structured clone, which keeps shared registrations identical. */
export interface History {
	/** The number of entries that have been read. */
	size: number;
	predatesLog: boolean;
	wasRestored: boolean;
	/** Whether any dataset has had a later delivery. */
	wasExtended: boolean;
	self?: string;
	/** The software of each run of this node. */
	readonly software: string[];
	readonly peerSoftware: Map<string, string>;
	/** The latest registration of each name. */
	readonly datasets: Map<string, Registration>;
	readonly jobs: Map<string, JobTrace>;
	readonly others: Map<string, OtherTrace>;
}

type HistoryEntry = Entry<(typeof HISTORY_TYPES)[number]>;

export function emptyHistory(): History {
	return {
		size: 0,
		predatesLog: false,
		wasRestored: false,
		wasExtended: false,
		software: ["althing 0.1.0"],
		peerSoftware: new Map(),
		datasets: new Map(),
		jobs: new Map(),
		others: new Map(),
	};
}

export function emptyJobTrace(): JobTrace {
	return { runs: new Set(), read: new Set(), peers: new Set(), peersBefore: new Set() };
}

export function addEntry(history: History, entry: HistoryEntry): void {
	const run = history.software.length - 1;
	const { dataset = "", job, index } = entry;
	const note = (kind: ResultKind, id: string, name: string, during = run) => {
		const key = `${kind}/${id}`;
		const trace: OtherTrace = history.others.get(key) ?? { kind, id, name, runs: new Set(), read: new Set() };
		const registration = history.datasets.get(dataset);
		trace.runs.add(during);
		if (registration) trace.read.add(registration);
		history.others.set(key, trace);
	};

	switch (entry.type) {
		case "log.began":
			history.predatesLog = entry.facts.earlierRecords > 0;
			break;
		case "node.started":
			history.software.push(entry.facts.software);
			history.self = entry.facts.peer;
			break;
		case "backup.restored":
			history.wasRestored = true;
			break;
		case "data.added": {
			const isEarlier = entry.facts.since !== undefined;
			history.datasets.set(dataset, {
				name: dataset,
				runs: new Set([isEarlier ? BEFORE_LOG : run]),
				read: new Set(),
			});
			if (!isEarlier) break;
			for (const kind of ["query", "tuning"] as const)
				note(kind, dataset, `on ${dataset} by 0.1.0, if any`, BEFORE_LOG);
			break;
		}
		case "data.extended":
			history.wasExtended = true;
			history.datasets.get(dataset)?.runs.add(run);
			break;
		case "data.used": {
			const { use } = entry.facts;
			if (use === "job") addJobEntry(history, entry, run);
			else if (use !== "privacy_audit") note(use, job ?? `entry ${index}`, `on ${dataset}`);
			break;
		}
		case "observed.attack":
			if (entry.facts.attacker === "model") note("audit", `entry ${index}`, `on ${dataset}`);
			break;
		case "model.exported":
			if (/onnx|xgboost|mlflow/.test(entry.facts.format))
				note("export", `${entry.facts.format}/${entry.facts.model}`, "of a model");
			break;
		case "key.changed":
			// A new key owes nothing to the shares of the one before.
			if (entry.facts.change === "made") history.others.delete("key/threshold");
			note("key", "threshold", "of the federation");
			break;
		case "peer.blamed":
			note("blame", entry.facts.peer, "of a member");
			break;
		case "report.made":
			if (history.wasRestored) note("report", `entry ${index}`, "after a restore");
			break;
		default:
			addJobEntry(history, entry, run);
	}
	history.size = index + 1;
}

function addJobEntry(history: History, entry: HistoryEntry, run: number): void {
	if (entry.job === undefined || (entry.type === "release.made" && entry.facts.kind !== "round")) return;
	const trace = history.jobs.get(entry.job) ?? emptyJobTrace();
	history.jobs.set(entry.job, trace);
	// A later release may open a completed job again, or write entries that a crash prevented.
	if (trace.isCompleted) return;

	const registration = history.datasets.get(entry.dataset ?? "");
	if (registration && entry.type === "data.used") trace.read.add(registration);
	else trace.runs.add(run);

	switch (entry.type) {
		case "job.proposed":
			trace.name = entry.facts.name;
			trace.proposedIn ??= run;
			break;
		case "job.started": {
			const { participants, software = {} } = entry.facts;
			trace.hasStarted = true;
			for (const peer of new Set([...participants.map(({ peer }) => peer), ...Object.keys(software)])) {
				if (peer === history.self) continue;
				const before = history.peerSoftware.get(peer);
				const stated = software[peer];
				trace.peersBefore.add(before);
				trace.peers.add(stated ?? before);
				if (stated !== undefined) history.peerSoftware.set(peer, stated);
			}
			break;
		}
		case "release.made":
			trace.hasStarted = true;
			trace.firstRound ??= entry.facts.round ?? 0;
			if (entry.facts.contributed) trace.firstOwnRound ??= entry.facts.round ?? 0;
			break;
		case "backup.job_missed":
			trace.wasMissed = true;
			break;
		case "job.ended":
			if (entry.facts.state === "completed") trace.isCompleted = true;
			break;
	}
}
