/** Validates, resolves and plans a job file before it is signed or checked. */

import { AlthingError } from "../../crypto/error.ts";
import { type Charter, isWithoutRecords } from "../../protocols/federation/index.ts";
import { type ResolvedSpecification, resolveSpecification } from "../../src/catalog/specification.ts";
import { techniqueOf, traitsOf } from "../../src/catalog/techniques.ts";
import { requirePublicSchema } from "../../src/data/rehearsalSchema.ts";
import { withPeerIds } from "../../src/jobs/keys/memberKeys.ts";
import { isOpenTraining } from "../../src/techniques/training/job/openTraining.ts";
import { type Caller, tokenHolderOf } from "../api/call.ts";
import type { JsonObject } from "../api/common.ts";
import { peerNamed, rosterOf } from "../federation/roster.ts";
import { limitsTokens } from "./admission/budgetOutlook.ts";
import { foreseen } from "./admission/foresight.ts";
import { refuseMarkedMember, withRecipient } from "./admission/recipient.ts";
import { requireDeltaRoom, requireMessageRoom } from "./admission/resourceLimits.ts";
import { withSumProtection } from "./admission/sumProtection.ts";
import { requireEnoughUpgraded } from "./admission/upgrades.ts";
import { requireWaitable } from "./admission/waiting.ts";
import { coarseSumNotices, widened } from "./admission/widening.ts";
import type { JobDecisions } from "./decisions/index.ts";
import type { JobsOptions } from "./jobsOptions.ts";
import { plannedDraft, type Wishes } from "./plannedDraft.ts";
import { proposedJob } from "./proposedJob.ts";
import { withPublishedSchema } from "./publishedSchema.ts";
import type { SharedParts } from "./sharedParts.ts";
import { type Draft, judgeDraft } from "./status/jobCheck.ts";

interface Parts extends Pick<SharedParts, "protocols" | "work"> {
	readonly decisions: JobDecisions;
}

/** No charter and no other member stands between such a job and the records, which only an admin may read. */
function requireAdminForLocalExact(caller: Caller | undefined, spec: ResolvedSpecification): void {
	if (caller === undefined || caller.role === "admin") return;
	if (!techniqueOf(spec).alone || traitsOf(spec).promise !== undefined) return;
	throw new AlthingError(
		"rpc.forbidden",
		"Only an admin may train on this organization's records alone without noise, because the model can reveal individual records. Ask an admin, or train with an epsilon.",
	);
}

export class JobDrafts {
	readonly #options: JobsOptions;
	readonly #parts: Parts;

	constructor(options: JobsOptions, parts: Parts) {
		this.#options = options;
		this.#parts = parts;
	}

	/**
	 * Drafts a job for its caller, whose token's limits apply to a job that is charged.
	 * @throws AlthingError `rpc.forbidden` for a sign-in, which would escape the limit on the same person's token
	 */
	async draftFor(
		caller: Caller | undefined,
		spec: JsonObject,
		charter: Charter,
		wishes?: Wishes,
	): Promise<Draft> {
		const draft = { ...(await this.draft(spec, charter, wishes)), isFromAdmin: caller?.role === "admin" };
		requireAdminForLocalExact(caller, draft.spec);
		if (caller === undefined || draft.plan.total.length === 0) return draft;

		const needsToken =
			caller.role !== "admin" && limitsTokens(this.#options.budgets.ledger, draft.spec.data.set);
		return { ...draft, token: needsToken ? tokenHolderOf(caller) : caller.tokenName };
	}

	/** @param wishes for a training job without `model` */
	async draft(given: JsonObject, charter: Charter, wishes: Wishes = {}): Promise<Draft> {
		if (given.partOf !== undefined) {
			const message = "Only the node sets partOf. Remove it to submit these analyses as a new study.";
			throw new AlthingError("job.invalid", message, { key: "partOf" });
		}

		const { job, notes } = this.complete(given, charter);
		const drafting = isOpenTraining(job) ? this.#planned(job, charter, wishes) : this.#drafted(job, charter);
		return { ...(await drafting), notes };
	}

	/** Returns a job with its members' peer ids. See also {@link withPublishedSchema}. */
	complete(given: JsonObject, charter: Charter): ReturnType<typeof withPublishedSchema> {
		const job = withPeerIds(given, (text) => peerNamed(rosterOf(charter), text));
		return withPublishedSchema(job, charter, this.#options);
	}

	#planned(job: JsonObject, charter: Charter, wishes: Wishes): Promise<Draft> {
		const { work, decisions } = this.#parts;
		return plannedDraft(job, wishes, {
			options: this.#options,
			work,
			charter,
			draft: (planned) => this.#drafted(planned, charter),
			refusalOf: async (draft) => (await judgeDraft(draft, decisions)).problems[0]?.code,
		});
	}

	async #drafted(job: JsonObject, charter: Charter): Promise<Draft> {
		const { self, datasets, evaluatedModels, network } = this.#options;
		const named = await this.#parts.protocols.chooseProtocol(await datasets.attachedJobs.models.named(job));
		const { spec, notices } = proposedJob(named, charter, this.#options);
		const own = datasets.get(spec.data.set);
		requirePublicSchema(spec.data.description, own?.description);
		const proposed = await evaluatedModels.withDerivation(spec);
		const addressed = withRecipient(
			resolveSpecification(proposed, own?.description),
			self.peer,
			own !== undefined && !isWithoutRecords(charter, self.peer),
		);
		const marked = refuseMarkedMember(addressed, charter, self.peer);
		if (marked !== undefined) throw marked;
		const asked = withSumProtection(addressed, charter);
		const who = this.#parts.decisions.costs.expected(asked, charter);
		const ownSize = addressed.recipient === undefined ? datasets.forAdmission(spec.data.set) : undefined;
		const sizes = { own: ownSize, participants: who.participants };
		const first = await this.#parts.work.plan(asked, who, self.peer);
		const resolved = widened(asked, first, sizes.own) ?? asked;
		requireWaitable(resolved, charter, network);
		notices.push(...requireEnoughUpgraded(resolved, charter, network));
		const plan = resolved === asked ? first : await this.#parts.work.plan(resolved, who, self.peer);
		const { code } = traitsOf(asked);
		const changed =
			code && own && datasets.attachedJobs.models.otherRecords(code, asked.data.set, own.content);
		if (changed !== undefined) throw changed;
		requireMessageRoom(plan, this.#options.limits.messageBytes);
		requireDeltaRoom(resolved, plan);
		notices.push(...coarseSumNotices(plan), ...datasets.attachedJobs.models.notices(resolved));
		notices.push(...(await this.#checkStart(resolved)), ...foreseen(resolved, plan, sizes));
		return { spec: resolved, charter, submitter: self.peer, who, plan, notices };
	}

	/**
	 * The submitter must have the model that the job starts from or validates, because the others fetch it from there.
	 * @returns notices for the submitter
	 * @throws AlthingError `job.no_starting_model`, `model.removed`, `evaluation.no_model`
	 */
	async #checkStart(spec: ResolvedSpecification): Promise<string[]> {
		const { start, validates } = traitsOf(spec);
		const { startingModels } = this.#options;
		if (validates !== undefined) await startingModels.requirePacked(validates);
		if (start === undefined) return [];
		if ((await startingModels.find(start)) !== undefined)
			return await startingModels.warnings(start, spec.data.description!);

		await startingModels.refuseRemoved(start);
		throw new AlthingError(
			"job.no_starting_model",
			`model ${start.hash} is not on this node. Import it with \`althing model import\`, or use a hash from \`althing model show\`. A restarted trainer has new parameters, so copy \`model\` from \`althing trainer show\` again`,
			{ model: start.hash },
		);
	}
}
