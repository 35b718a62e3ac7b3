/**
 * Writes the audit entries of jobs, for any technique. Entries carry codes, and never free text such as
 * reasons or descriptions.
 */

import { toHex } from "#crypto/encoding/cbor.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { memberOf } from "#protocols/federation/index.ts";
import type { FactsOf } from "#src/audit/entry.ts";
import type { StandingUse } from "#src/audit/entryTypes/approvals.ts";
import { shownSchema } from "#src/catalog/ownSchema.ts";
import { specificationHash } from "#src/catalog/specification.ts";
import { derivationOf, traitsOf } from "#src/catalog/techniques.ts";
import { protectionsOf } from "#src/jobs/traits.ts";
import { partOf } from "#src/techniques/study/held/studyPart.ts";
import { actorOf, type Caller } from "../../api/call.ts";
import type { AuditLog } from "../../api/compliance/auditLog.ts";
import { dataUsed } from "../../data/auditEntries.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { Network } from "../../network/port.ts";
import { pinnedIfPresent } from "../admission/deliveries.ts";
import type { Standing } from "../admission/standing.ts";
import type { FinishedRound, Recovered, RunEvent } from "../runs/run.ts";
import type { JobsOf } from "../runs/runs.ts";
import { jobDisclosure } from "../runtime/jobDisclosure.ts";
import type { JobRuntime } from "../runtime/jobRuntime.ts";

interface JobEntriesOptions {
	readonly self: { readonly peer: PeerId };
	readonly store: { readonly audit: AuditLog };
	readonly datasets: Pick<Datasets, "get">;
	readonly approvals?: Pick<Standing, "noteDecision">;
	readonly network?: Pick<Network, "versions">;
	readonly of: JobsOf;
}

export interface Decision {
	readonly by: FactsOf<"job.accepted">["by"];
	readonly caller?: Caller | undefined;
	/** Without a caller, who decided earlier. */
	readonly actor?: string | undefined;
	readonly role?: string | undefined;
	/** The code of the rule that refused the job. */
	readonly code?: string;
	readonly standingApproval?: StandingUse | undefined;
	/** The measurement whose approval covers the job. */
	readonly follows?: string | undefined;
}

/** Each method resolves when its entry is durable. */
export class JobEntries {
	readonly #options: JobEntriesOptions;
	readonly #log: AuditLog;

	constructor(options: JobEntriesOptions) {
		this.#options = options;
		this.#log = options.store.audit;
	}

	/** @param caller the submitter, if the job was submitted on this node */
	async logProposal(job: JobRuntime, caller?: Caller): Promise<void> {
		const { spec, proposal } = job;
		const traits = traitsOf(spec);
		const { rounds, promise, run, comparesKeys } = traits;
		const derivation = derivationOf(spec, (peer) => named(job, peer).organization);
		await this.#log.append({
			type: "job.proposed",
			actor: actorOf(caller) ?? proposal.submitter,
			...subjectOf(job),
			facts: {
				name: spec.name,
				technique: spec.technique,
				specificationHash: toHex(specificationHash(spec)),
				submitter: named(job, proposal.submitter),
				federationId: this.#options.of === "federation" ? proposal.federationId : undefined,
				rounds,
				privacy: promise,
				protocol: run,
				...protectionsOf(traits),
				comparesKeys,
				...(derivation.length === 0 ? {} : { derivation }),
				disclosure: jobDisclosure(job, this.#options.self.peer),
			},
		});
	}

	async logDecision(
		job: JobRuntime,
		accepts: boolean,
		{ caller, actor = actorOf(caller), ...decision }: Decision,
	): Promise<void> {
		// Like the agreement protocol, ignore an answer that comes too late.
		if (job.agreement.ownResponse !== undefined || !job.agreement.isOpen) return;

		const facts = {
			specificationHash: toHex(specificationHash(job.spec)),
			role: caller?.role,
			...decision,
			...(accepts && { partOf: partOf(job.spec) }),
			...(job.arrivedMs === undefined && { disclosure: jobDisclosure(job, job.self) }),
		};
		const type = accepts ? "job.accepted" : "job.refused";
		const entry = { type, actor, ...subjectOf(job), facts } as const;
		this.#options.approvals?.noteDecision(entry);
		await this.#log.append(entry);
	}

	/** Writes one entry per set of participants, although each restart reports the start again. */
	async logStart(job: JobRuntime): Promise<void> {
		const participants = (job.participants ?? []).map((peer) => named(job, peer));
		const [last] = await this.#log.latest(1, { types: ["job.started"], job: job.jobId });
		if (last?.facts.participants.length === participants.length) return;

		const software: Record<PeerId, string> = {};
		for (const peer of [job.proposal.submitter, ...(job.participants ?? [])]) {
			const stated = this.#options.network?.versions?.of(peer).software;
			if (stated !== undefined) software[peer] = stated;
		}
		const { recipient } = job.spec;
		const facts = {
			participants,
			...(recipient !== undefined && { recipient: named(job, recipient) }),
			software,
		};
		await this.#log.append({ type: "job.started", ...subjectOf(job), facts });
	}

	async logDataUse({ jobId, spec, proposal }: JobRuntime): Promise<void> {
		const { datasets, self } = this.#options;
		const dataset = pinnedIfPresent(datasets, { jobId, spec });
		if (dataset === undefined || traitsOf(spec).bringsRecords?.(self.peer) === false) return;
		const own = { ...dataset, peer: self.peer, submitted: proposal.submitter === self.peer };
		const entry = dataUsed(dataset, "job", { actor: proposal.submitter, job: jobId }, shownSchema(spec, own));
		await this.#log.append(entry);
	}

	async logRelease(job: JobRuntime, finished: FinishedRound, epsilonSpent: number): Promise<void> {
		if (finished.outcome === "void") return;
		const { recorded, promise } = traitsOf(job.spec);
		const facts = {
			...this.#roundFacts(finished, finished.payment.charges),
			mechanism: recorded.mechanism,
			epsilonSpent: promise && epsilonSpent,
		};
		await this.#log.append({ type: "release.made", ...subjectOf(job), facts });
	}

	/** Writes the release entries that the journal proves but a crash prevented. */
	async recover(job: string, { rounds, charges }: Recovered): Promise<void> {
		const [last] = await this.#log.latest(1, { types: ["job.proposed", "release.made"], job });
		// The job predates the audit log.
		if (last === undefined) return;
		const { round: entered = -1, mechanism = "none" } =
			last.type === "release.made" ? last.facts : { mechanism: last.facts.privacy?.mechanism };
		for (const proven of rounds) {
			if (proven.round <= entered || proven.outcome === "void") continue;
			const paid = charges.filter(({ round }) => round === proven.round);
			const facts = { ...this.#roundFacts(proven, paid), mechanism };
			await this.#log.append({ type: "release.made", job, dataset: last.dataset, facts });
		}
	}

	async logRestart(
		job: JobRuntime,
		{ peer, round, isAfterInputs }: Extract<RunEvent, { kind: "restarted" }>,
	): Promise<void> {
		const facts = { participant: named(job, peer), round, afterInputs: isAfterInputs };
		await this.#log.append({ type: "job.restarted", ...subjectOf(job), facts });
	}

	async logEnd(job: JobRuntime, facts: FactsOf<"job.ended">, caller?: Caller): Promise<void> {
		await this.#log.append({ type: "job.ended", actor: actorOf(caller), ...subjectOf(job), facts });
	}

	#roundFacts(
		{ round, survivors }: Pick<FinishedRound, "round" | "survivors">,
		charges: Recovered["charges"],
	) {
		return {
			kind: "round" as const,
			round,
			contributors: survivors.length,
			contributed: survivors.includes(this.#options.self.peer),
			chargeIds: charges.map(({ chargeId }) => chargeId),
		};
	}
}

function subjectOf({ jobId, spec }: JobRuntime) {
	return { job: jobId, dataset: spec.data.set };
}

function named({ charter }: JobRuntime, peer: PeerId) {
	return { peer, organization: memberOf(charter, peer)?.organization ?? peer };
}
