/**
 * The stored jobs that failed to open at startup. They have no runtime, so the audit log describes them. Their records
 * stay in the journal, and every start tries them again.
 */
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { Entry } from "#src/audit/entry.ts";
import { actorOf, type Caller } from "../../api/call.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import type { JobSummary } from "../../api/jobs/jobs.ts";
import type { JobStates } from "./jobStates.ts";

const REASON =
	"The job could not be restored from the journal. Its budget charges still apply. The node's log has the details; upgrade the node, or submit the job again.";

type Summary = JobSummary & { readonly dataset: string };

interface Known {
	/** Undefined if the job predates the audit log. */
	proposed?: Entry<"job.proposed"> | undefined;
	decision: JobSummary["decision"];
	round: number;
	participants: readonly PeerId[];
}

export class SetAsideJobs {
	readonly #audit: AuditLog;
	readonly #states: JobStates;
	readonly #jobs = new Map<string, Known>();

	constructor(audit: AuditLog, states: JobStates) {
		this.#audit = audit;
		this.#states = states;
	}

	/** Sets a job aside at once, and fails it unless it has ended. */
	async add(job: string): Promise<void> {
		const known: Known = { decision: "pending", round: 0, participants: [] };
		this.#jobs.set(job, known);

		[known.proposed] = await this.#audit.latest(1, { types: ["job.proposed"], job });
		const [release] = await this.#audit.latest(1, { types: ["release.made"], job });
		known.round = (release?.facts.round ?? -1) + 1;
		const [answer] = await this.#audit.latest(1, { types: ["job.accepted", "job.refused"], job });
		if (answer !== undefined) known.decision = answer.type === "job.accepted" ? "accepted" : "rejected";
		const [started] = await this.#audit.latest(1, { types: ["job.started"], job });
		known.participants = started?.facts.participants.map(({ peer }) => peer) ?? [];

		if (!this.#states.hasEnded(job))
			await this.#end(job, { state: "failed", code: "job.unreadable" }, REASON);
	}

	async abort(job: string, reason: string, caller: Caller | undefined): Promise<JobSummary> {
		await this.#end(job, { state: "aborted" }, reason, caller);
		return this.list().find(({ id }) => id === job) as JobSummary;
	}

	participantsOf(job: string): readonly PeerId[] | undefined {
		return this.#jobs.get(job)?.participants;
	}

	/** Returns the ids that start with the prefix. */
	matching(prefix: string): string[] {
		return [...this.#jobs.keys()].filter((job) => job.startsWith(prefix));
	}

	/** @throws AlthingError `job.unreadable` if an id starts with the prefix */
	refuse(prefix: string): void {
		const [job] = this.matching(prefix);
		if (job !== undefined) throw new AlthingError("job.unreadable", REASON, { job });
	}

	list(): Summary[] {
		return [...this.#jobs].map(([id, { proposed, decision, round }]) => ({
			id,
			name: proposed?.facts.name ?? "unknown",
			technique: proposed?.facts.technique ?? "unknown",
			dataset: proposed?.dataset ?? "unknown",
			state: this.#states.of(id),
			decision,
			proposer: proposed?.facts.submitter.peer ?? "unknown",
			createdAt: proposed?.time ?? this.#states.knownSince(id) ?? new Date(0).toISOString(),
			round,
			rounds: proposed?.facts.rounds ?? round,
			reason: this.#states.reasonOf(id) ?? REASON,
		}));
	}

	/** Returns the accepted jobs that may have revealed an exact result. They still count toward the yearly limit. */
	withExactResults(): Summary[] {
		return this.list().filter(({ id, decision }) => {
			const items = this.#jobs.get(id)?.proposed?.facts.disclosure?.items;
			return decision === "accepted" && (items?.some(({ protection }) => protection === "exact") ?? true);
		});
	}

	async #end(
		job: string,
		facts: Entry<"job.ended">["facts"],
		reason: string,
		caller?: Caller,
	): Promise<void> {
		const dataset = this.#jobs.get(job)?.proposed?.dataset;
		await Promise.all([
			this.#audit.append({ type: "job.ended", actor: actorOf(caller), job, dataset, facts }),
			this.#states.set({ jobId: job }, facts.state, reason),
		]);
	}
}
