/** Lists a node's stored results, each with its tags and the releases that may have had a part in it. */
import type { JobSummary } from "../../api/jobs/jobs.ts";
import type { ResultKind } from "../../api/operations/advisories.ts";
import { BEFORE_LOG, emptyJobTrace, type History, type JobTrace, type Registration } from "./history.ts";
import { JOB_TAGS, SOURCE_TAGS, type Tag } from "./list/advisory.ts";
import { LINKING, RELEASES, type Release, releasesNamed } from "./list/releases.ts";
import type { JobProfile } from "./tags.ts";

export interface Stored {
	readonly history: History;
	/** Oldest first. A job has no profile if this release cannot read its specification. */
	readonly jobs: readonly {
		readonly summary: Pick<JobSummary, "id" | "name" | "state" | "round" | "without">;
		readonly profile: JobProfile | undefined;
		readonly modelHash?: string | undefined;
	}[];
	readonly datasets: ReadonlyMap<string, readonly Tag[]>;
}

export interface Origin {
	readonly tags: ReadonlySet<Tag>;
	/** The releases that this node may have run while it made the result. */
	readonly own: readonly Release[];
}

export interface StoredResult extends Origin {
	readonly kind: ResultKind;
	readonly id: string;
	readonly name: string;
	readonly peers?: readonly Release[];
	readonly datasets?: readonly Origin[];
	readonly isUnreadable?: boolean;
	readonly modelHash?: string | undefined;
	readonly start?: string | undefined;
}

const COMPUTED: readonly ResultKind[] = ["query", "tuning", "evaluation"];

/** Returns the releases that this node has run, and the tags of the events in its history. */
export function describeNode(stored: Stored): Origin {
	const { predatesLog, wasRestored, wasExtended } = stored.history;
	const tags = new Set<Tag>();
	if (wasRestored) tags.add("restored");
	if (wasExtended) tags.add("extended");
	const ofRuns = releasesByRun(stored).slice(predatesLog ? 0 : 1);
	return { tags, own: distinct(ofRuns.flat()) };
}

export function listResults(stored: Stored): StoredResult[] {
	const { history, datasets } = stored;
	const ofRuns = releasesByRun(stored);
	const during = (runs: Iterable<number>) => distinct([...runs].flatMap((run) => ofRuns[run] ?? []));
	const everRun = describeNode(stored).own;
	const originOf = (one: Registration): Origin => ({
		// Nothing is kept of a dataset that was removed or replaced.
		tags: new Set<Tag>((history.datasets.get(one.name) === one && datasets.get(one.name)) || ["unknownData"]),
		own: during(one.runs),
	});

	const ofDatasets = [...datasets].map(([name, tags]): StoredResult => {
		const runs = history.datasets.get(name)?.runs;
		return {
			kind: "dataset",
			id: name,
			name,
			tags: new Set(["dataset", ...tags]),
			own: runs ? during(runs) : everRun,
		};
	});

	const ofJobs = stored.jobs.map((job): StoredResult => {
		const {
			summary: { id, name },
			profile,
			modelHash,
		} = job;
		const trace = history.jobs.get(id) ?? emptyJobTrace();
		const read = [...trace.read].map(originOf);
		const readers = profile?.readers ?? RELEASES;

		const isEarlier = trace.proposedIn === undefined && history.predatesLog;
		const logged = during([...trace.runs, ...(isEarlier ? [BEFORE_LOG] : [])]);
		const own = narrowed(
			trace.wasMissed ? distinct([...logged, ...LINKING]) : logged.length > 0 ? logged : everRun,
			readers,
		);

		const tags = new Set(tagJob(job, trace, read));
		// The releases before these linked only with themselves.
		const couldDiffer = tags.has("federated") && own.some((release) => LINKING.includes(release));
		const peers = couldDiffer ? peerReleases(trace, profile, readers) : [];
		const start = tags.has("job") ? profile?.start : undefined;
		return {
			kind: "job",
			id,
			name,
			tags,
			own,
			peers,
			datasets: read,
			isUnreadable: !profile,
			modelHash,
			start,
		};
	});

	const ofOthers = [...history.others.values()].map(({ kind, id, name, ...trace }): StoredResult => {
		const read = COMPUTED.includes(kind) ? [...trace.read].map(originOf) : [];
		const tags = new Set<Tag>([kind, ...read.flatMap((one) => [...one.tags])]);
		if (kind === "query" || kind === "tuning") tags.add("private").add("rows");
		return { kind, id, name, tags, own: during(trace.runs), datasets: read };
	});

	return [...ofDatasets, ...ofJobs, ...ofOthers];
}

/** The log calls two releases 0.3.0. A run is the later one once this node has read a job that the earlier refuses. */
function releasesByRun({ history, jobs }: Stored): (readonly Release[])[] {
	let firstOfStore9 = Number.POSITIVE_INFINITY;
	for (const { summary, profile } of jobs) {
		const run = history.jobs.get(summary.id)?.proposedIn;
		if (run !== undefined && profile && !profile.readers.includes("0.3.0+store8"))
			firstOfStore9 = Math.min(firstOfStore9, run);
	}

	return history.software.map((software, run) =>
		releasesNamed(software).filter((release) => run < firstOfStore9 || release !== "0.3.0+store8"),
	);
}

function tagJob(
	{ summary, profile }: Stored["jobs"][number],
	trace: JobTrace,
	read: readonly Origin[],
): Tag[] {
	const tags: Tag[] = profile ? [...profile.tags] : [...JOB_TAGS, "table", "unknownData"];
	const hasRun = trace.hasStarted || trace.wasMissed || summary.round > 0 || summary.state === "completed";
	// A proposal has no result, but its code has reached the members.
	if (!hasRun) return tags.filter((tag) => tag === "code");

	if (summary.state !== "completed" || summary.without?.length) tags.push("partial");
	if (!tags.includes("table")) return tags;

	// Other members may hold their records in any kind of source.
	if (tags.includes("federated") || read.length === 0 || read.some((one) => one.tags.has("unknownData")))
		tags.push("unknownSource");
	return [...tags, ...SOURCE_TAGS.filter((tag) => read.some((one) => one.tags.has(tag)))];
}

function peerReleases(
	trace: JobTrace,
	profile: JobProfile | undefined,
	readers: readonly Release[],
): Release[] {
	// The others may have upgraded between their first round and this node's.
	const first = profile?.selects ? trace.firstRound : trace.firstOwnRound;
	const isLate = profile?.isJoinable && trace.firstRound !== undefined && first !== 0;
	const stated =
		trace.peers.size === 0 ? [undefined] : [...trace.peers, ...(isLate ? trace.peersBefore : [])];
	return distinct(stated.flatMap((software) => narrowed(releasesNamed(software), readers)));
}

/** A build from between two releases can read more than its version says. It then counts as the earlier one. */
function narrowed(releases: readonly Release[], readers: readonly Release[]): readonly Release[] {
	const able = releases.filter((release) => readers.includes(release));
	return able.length > 0 ? able : releases.slice(-1);
}

function distinct(releases: readonly Release[]): Release[] {
	return RELEASES.filter((release) => releases.includes(release));
}
