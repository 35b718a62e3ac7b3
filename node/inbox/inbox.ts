/**
 * The inbox: all requests that await a person's decision. It stores nothing, and collects the requests from
 * each feature.
 */

import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { CallContext } from "../api/call.ts";
import type { RegisterService } from "../api/compliance/registers.ts";
import type { OpeningService } from "../api/federation/decryption.ts";
import type { FederatedValidationService } from "../api/jobs/federatedValidation.ts";
import type { ForecastService } from "../api/jobs/jobService.ts";
import type { JointTrainingService } from "../api/jobs/jointTraining.ts";
import type { CodeRequest, TrainerService } from "../api/jobs/trainers.ts";
import type { InboxDetail, InboxForecast, InboxItem, InboxService } from "../api/operations/inbox.ts";
import { ownsData } from "../api/roles.ts";
import type { Datasets } from "../data/datasets.ts";
import type { FederationCommands } from "../federation/commands.ts";
import type { Federation } from "../federation/federation.ts";
import type { Claim } from "../jobs/admission/standing.ts";
import { isTried } from "../jobs/admission/triedJobs.ts";
import type { AllJobs } from "../jobs/allJobs.ts";
import type { JobRuntime } from "../jobs/runtime/jobRuntime.ts";
import { codeItem, codeRequest, withCode } from "./codeRequests.ts";
import { type JobCircumstances, jobItem, jobRequest, type WaitingJob } from "./jobRequests.ts";
import { charterRequests, openingRequest } from "./memberRequests.ts";

export interface InboxParts {
	readonly self: PeerId;
	readonly jobs: Pick<AllJobs, "show" | "code" | "trialOf" | "claimOf" | "waitingForPerson">;
	readonly approvals: { explain(claim: Claim): string[] };
	readonly files: {
		needsFile(job: WaitingJob): boolean;
		explain(job: WaitingJob): string[];
		findOrigin(job: WaitingJob): JobCircumstances["origin"];
		hasGeneratedDescription(job: WaitingJob): Promise<boolean>;
		findLimit(job: WaitingJob): Promise<JobCircumstances["limit"]>;
	};
	readonly jointTrainings: Pick<JointTrainingService, "findings">;
	readonly federatedValidations: Pick<FederatedValidationService, "warnOfOverlap">;
	readonly federation: Pick<Federation, "chain" | "organizations">;
	readonly federationCommands: Pick<FederationCommands, "show">;
	readonly openings: Pick<OpeningService, "list">;
	readonly datasets: Pick<Datasets, "get">;
	readonly registers: Pick<RegisterService, "statement">;
	readonly trainers: Pick<TrainerService, "requests">;
	readonly forecasts: Pick<ForecastService, "make">;
}

export class Inbox implements InboxService {
	readonly #parts: InboxParts;
	/** Cached because a simulation takes seconds and a waiting job does not change. */
	readonly #forecasts = new WeakMap<WaitingJob, InboxForecast>();

	constructor(parts: InboxParts) {
		this.#parts = parts;
	}

	/** Returns the pending requests, oldest first. */
	async list(context: CallContext): Promise<InboxItem[]> {
		const nameOf = this.#names();
		const jobs = await Promise.all(
			this.#parts.jobs.waitingForPerson().map(async (job) => {
				const limit = await this.#parts.files.findLimit(job);
				return this.#marked(jobItem(job, nameOf, limit), job, context);
			}),
		);
		const code = this.#parts.trainers.requests().map((request) => codeItem(request, nameOf));
		const items = [...code, ...jobs, ...(await this.#ofMembers(context))];
		return items.sort((a, b) => (a.askedAt ?? "").localeCompare(b.askedAt ?? ""));
	}

	/**
	 * @param prefix the start of an item's id
	 * @throws AlthingError `inbox.not_found` unless exactly one item matches
	 */
	async show(prefix: string, context: CallContext): Promise<InboxDetail> {
		const found = await this.#find(prefix, context);
		if ("review" in found) return codeRequest(found, this.#names());
		if (!("jobId" in found)) return found;
		const { self, jobs, datasets, registers, files, jointTrainings } = this.#parts;
		const tried = this.#trialOf(found, context);
		const [trial, cohortWarnings = []] = await Promise.all([tried?.report(), tried?.listCohortWarnings()]);
		const own = datasets.get(found.spec.data.set);
		const detail = await jobs.show({ job: found.jobId });
		const request = jobRequest(found, {
			detail,
			self,
			nameOf: this.#names(),
			own,
			origin: files.findOrigin(found),
			hasGeneratedDescription: await files.hasGeneratedDescription(found),
			limit: await files.findLimit(found),
			statement: own === undefined ? {} : await registers.statement(own.name),
			today: new Date().toISOString().slice(0, 10),
		});
		if (request.kind !== "job") return request;

		const { fileWarnings = [] } = await jointTrainings.findings(own?.name, context);
		return withCode(
			{
				...request,
				...(files.needsFile(found) && { needsFile: true as const }),
				warnings: [
					// A study's own part may have used up the approval.
					...(detail.held?.part === undefined ? this.#missed(found, context) : []),
					...files.explain(found),
					...request.warnings,
					...fileWarnings,
					...cohortWarnings,
					...(await this.#parts.federatedValidations.warnOfOverlap(detail.spec, context)),
				],
				...(trial && { trial }),
			},
			jobs.code({ job: found.jobId }),
			own === undefined ? found.spec.data.set : undefined,
		);
	}

	/**
	 * Returns the forecast of a training job, or an empty one for other requests. Reads no records and charges
	 * nothing.
	 * @throws as {@link show}
	 */
	async forecast(prefix: string, context: CallContext): Promise<InboxForecast> {
		const found = await this.#find(prefix, context);
		if (!("jobId" in found)) return {};
		const made =
			this.#forecasts.get(found) ??
			(await this.#parts.forecasts.make({ spec: { ...found.spec } }, context, { isForApprover: true }));
		this.#forecasts.set(found, made);
		return made;
	}

	/** Says why standing approvals do not cover a job. One that waits within their terms may be flagged. */
	#missed({ jobId }: WaitingJob, context: CallContext): string[] {
		const { jobs, approvals } = this.#parts;
		const claim = approves(context) ? jobs.claimOf({ job: jobId }) : undefined;
		return claim === undefined ? [] : approvals.explain(claim);
	}

	#trialOf(job: WaitingJob, context: CallContext) {
		const { jobId, awaitsAgreement } = job;
		return approves(context) && isTried(job) && !awaitsAgreement && !this.#parts.files.needsFile(job)
			? this.#parts.jobs.trialOf({ job: jobId })
			: undefined;
	}

	#marked(item: InboxItem, job: WaitingJob, context: CallContext): InboxItem {
		return this.#trialOf(job, context)?.isFlagged ? { ...item, summary: `flagged ${item.summary}` } : item;
	}

	async #find(prefix: string, context: CallContext): Promise<JobRuntime | CodeRequest | InboxDetail> {
		const [found, another] = [
			...this.#parts.jobs.waitingForPerson().filter(({ jobId }) => jobId.startsWith(prefix)),
			...this.#parts.trainers.requests().filter(({ id }) => id.startsWith(prefix)),
			...(await this.#ofMembers(context)).filter(({ id }) => id.startsWith(prefix)),
		];
		if (found !== undefined && another === undefined) return found;
		const why =
			found === undefined
				? `no request ${prefix} is waiting for this organization`
				: `several requests begin with ${prefix}; enter more of the ID`;
		throw new AlthingError("inbox.not_found", `${why}; \`althing inbox\` lists them`, { request: prefix });
	}

	async #ofMembers(context: CallContext): Promise<InboxDetail[]> {
		const { federation, federationCommands, openings } = this.#parts;
		const view = federation.chain && (await federationCommands.show());
		if (view?.standing !== "member") return [];
		return [...charterRequests(view), ...openings.list(context).waiting.map(openingRequest)];
	}

	#names(): (peer: PeerId) => string {
		const organizations = this.#parts.federation.organizations();
		return (peer) => organizations.get(peer) ?? peer;
	}
}

/** An auditor reads the inbox too, but sees nothing that depends on the records. */
function approves({ caller: { role } }: CallContext): boolean {
	return ownsData(role);
}
