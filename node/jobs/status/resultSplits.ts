/**
 * Keeps and describes the last round of each job for which its participants have different results. The protocol finds the
 * split again after a restart, if the job is still in that round (protocols/training/resultComparison.ts).
 */
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { ResultSplit } from "#protocols/training/index.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { JsonObject } from "../../api/common.ts";
import type { JobDetail, JobState } from "../../api/jobs/jobs.ts";
import { buildId } from "../../build.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Network } from "../../network/port.ts";
import { SOFTWARE } from "../../version.ts";
import { organizationOf } from "../runs/jobEvents.ts";
import type { Run } from "../runs/run.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";
import type { JobStates } from "../state/jobStates.ts";

const SHOWN_HASH_DIGITS = 12;

type Job = Pick<JobRuntime, "jobId" | "spec" | "charter" | "participants" | "self"> & {
	readonly run: Pick<Run, "round"> | undefined;
};
type SplitView = NonNullable<JobDetail["resultSplit"]>;
type Member = SplitView["members"][number];

interface Options {
	readonly network: Pick<Network, "versions">;
	readonly log: Pick<Logger, "warn">;
	readonly publish: (event: { type: string; job?: string; data: JsonObject }) => void;
}

export class ResultSplits {
	readonly #options: Options;
	readonly #states: Pick<JobStates, "of">;
	/** By job ID, so that a split outlasts the runtime of an ended job. */
	readonly #views = new Map<string, SplitView>();
	/** By job: the participants that the log has named with another result than this node's. */
	readonly #logged = new Map<string, Set<PeerId>>();

	constructor(options: Options, states: Pick<JobStates, "of">) {
		this.#states = states;
		this.#options = options;
	}

	/** Keeps a split. It is logged only if it involves a new participant, because one build can differ in every round. */
	note(job: Job, { round, hashes, certifiedHash }: ResultSplit): void {
		const members = (job.participants ?? []).map((peer) => this.#describeMember(job, peer, hashes.get(peer)));
		const view = { round, ...(certifiedHash !== undefined && { certifiedHash }), members };
		if (round >= (this.#views.get(job.jobId)?.round ?? 0)) this.#views.set(job.jobId, view);

		const logged = this.#logged.get(job.jobId) ?? new Set();
		const differing = [...hashes.keys()].filter((peer) => hashes.get(peer) !== hashes.get(job.self));
		if (differing.every((peer) => logged.has(peer))) return;
		this.#logged.set(job.jobId, new Set([...logged, ...differing]));

		const message = describeSplit(job, view, this.#states.of(job.jobId));
		this.#options.log.warn({ job: job.jobId, code: "job.results_differ", ...view }, message);
		this.#options.publish({ type: "job.results_differ", job: job.jobId, data: { message, round } });
	}

	/** Returns the job's last split with its notice, or undefined if this node knows of none. */
	find(job: Job): { view: SplitView; notice: string; isOpen: boolean } | undefined {
		const view = this.#views.get(job.jobId);
		const state = this.#states.of(job.jobId);
		return view && { view, notice: describeSplit(job, view, state), isOpen: !isOvercome(job, view, state) };
	}

	/** The network has validated what the peer's hello says about its build. */
	#describeMember(job: Job, peer: PeerId, resultHash: string | undefined): Member {
		const { software, build } =
			peer === job.self
				? { software: SOFTWARE, build: buildId() }
				: (this.#options.network.versions?.of(peer) ?? {});
		return {
			peer,
			organization: organizationOf(job.charter, peer),
			...(resultHash !== undefined && { resultHash }),
			...(software !== undefined && { software }),
			...(build !== undefined && { build }),
		};
	}
}

function isOvercome({ run }: Job, { round, certifiedHash }: SplitView, state: JobState): boolean {
	return certifiedHash !== undefined || (run?.round ?? 0) > round || state === "completed";
}

function describeSplit(job: Job, view: SplitView, state: JobState): string {
	const step = view.round < traitsOf(job.spec).rounds ? `round ${view.round + 1}` : "the final evaluation";
	const groups = [...Map.groupBy(view.members, ({ resultHash }) => resultHash)].map(([hash, members]) => {
		const label = hash === undefined ? "Result not known" : `Result ${hash.slice(0, SHOWN_HASH_DIGITS)}`;
		return `${label}: ${members.map(nameWithBuild).join(", ")}.`;
	});
	const opening = `The participants computed different results for ${step} from the same sum.`;
	return [opening, ...groups, describeRemedy(job, view, state)].join(" ");
}

/** A peer chooses the name of its software, so the quotes keep that text from posing as part of the notice. */
function nameWithBuild({ organization, software, build }: Member): string {
	if (software === undefined) return `${organization} (unknown build)`;
	return `${organization} (${JSON.stringify(software)}${build === undefined ? "" : `, build ${build}`})`;
}

function describeRemedy(job: Job, view: SplitView, state: JobState): string {
	const install = "install the same build at every participant";
	if (isOvercome(job, view, state)) {
		const result =
			view.certifiedHash === undefined
				? "one result"
				: `result ${view.certifiedHash.slice(0, SHOWN_HASH_DIGITS)}`;
		return `A quorum certified ${result}, which replaces the other results. Before the next job, ${install}.`;
	}
	if (state === "aborted") return `Before you submit the job again, ${install}.`;

	const who = traitsOf(job.spec).fixedSet ? "any participant" : "the submitter";
	return `The job cannot continue unless enough participants have the same result, and restarting a node does not recompute the result. If the job stays in this round, have ${who} run \`althing job abort ${job.jobId}\`, ${install}, and submit the job again.`;
}
