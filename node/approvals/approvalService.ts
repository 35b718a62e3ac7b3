/** Grants, shows and revokes standing approvals for the admin RPC, and applies each change to the jobs. */
import { setTimeout as sleep } from "node:timers/promises";
import { toHex } from "../../crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { randomBytes } from "../../crypto/primitives/random.ts";
import { type Approval, endOf } from "../../src/audit/approvalBook.ts";
import { ALL_TECHNIQUES } from "../../src/catalog/techniques.ts";
import { caseless } from "../../src/data/features/text.ts";
import { actorOf, type CallContext } from "../api/call.ts";
import type {
	ApprovalChoices,
	ApprovalDetail,
	ApprovalRequest,
	ApprovalService,
	ApprovalView,
} from "../api/jobs/approvals.ts";
import type { Datasets, RegisteredDataset } from "../data/datasets.ts";
import type { Federation } from "../federation/federation.ts";
import { peerNamed, rosterOf } from "../federation/roster.ts";
import type { JobPolicy } from "../jobs/admission/judgement.ts";
import { columnsNeeded } from "../jobs/admission/readColumns.ts";
import { type Claim, statedShare } from "../jobs/admission/standing.ts";
import type { AllJobs } from "../jobs/allJobs.ts";
import type { StandingApprovals } from "./standingApprovals.ts";
import { type Columns, leftOf, namedColumnsOf, type Terms } from "./terms.ts";

/** How long a grant waits for the trials of waiting studies. They continue after its answer. */
const PATIENCE_MS = 10_000;
/** Other members read it. */
const WITHDRAWN = "the approval for this job was revoked";
const ACCEPTS_ANYWAY =
	"policy.autoApproveJobs is on, so this node also accepts jobs outside the approval. Turn it off in node.yaml to make the approval a limit.";

interface ApprovalServiceParts {
	readonly self: PeerId;
	readonly approvals: StandingApprovals;
	readonly policy: Pick<JobPolicy, "techniques" | "autoApproveJobs">;
	readonly datasets: Pick<Datasets, "require" | "list">;
	readonly federation: Pick<Federation, "chain" | "organizations">;
	readonly jobs: Pick<AllJobs, "list" | "show" | "abort" | "reconsider" | "claimOf">;
}

export class Approvals implements ApprovalService {
	readonly #parts: ApprovalServiceParts;

	constructor(parts: ApprovalServiceParts) {
		this.#parts = parts;
	}

	/** @throws AlthingError `approval.invalid`, `data.not_found`, `federation.not_member`, `federation.ambiguous_member` */
	async grant(request: ApprovalRequest, { caller }: CallContext): Promise<ApprovalDetail> {
		const { approvals, datasets, jobs } = this.#parts;
		const { purpose, epsilon, delta, exactAnalyses, until } = request;
		if (epsilon === 0 && exactAnalyses === 0)
			throw invalid("Give a total epsilon, a number of exact analyses, or both.");
		if (endOf(until) <= approvals.nowMs)
			throw invalid(`The end date ${until} has already passed. Give a later date.`);

		const dataset = datasets.require(request.dataset);
		const terms: Terms = {
			id: toHex(randomBytes(6)),
			purpose,
			federationId: this.#chain().federationId,
			members: this.#membersNamed(request.members),
			datasetAddedAt: dataset.addedAt,
			columns: columnsNamed(request.columns, dataset),
			techniques: this.#allowed(request.techniques),
			limits: { epsilon, delta: epsilon === 0 ? 0 : delta, exactAnalyses },
			until,
			role: caller.role,
		};
		await approvals.grant(dataset.name, terms, actorOf(caller));

		await Promise.race([jobs.reconsider(), sleep(PATIENCE_MS, undefined, { ref: false })]);
		return this.show({ approval: terms.id });
	}

	/** Returns the approvals, newest first. */
	list(): ApprovalView[] {
		return [...this.#parts.approvals.book.approvals.values()].map((one) => this.#viewOf(one)).reverse();
	}

	/** @throws AlthingError `approval.not_found` */
	async show({ approval }: { approval: string }): Promise<ApprovalDetail> {
		const { approvals, federation, jobs, policy } = this.#parts;
		const found = this.#find(approval);
		const listed = federation.chain === undefined ? [] : await jobs.list().catch(unlessNoFederation);
		const byId = new Map(listed.map((job) => [job.id, job]));
		const names = federation.organizations();

		const view = this.#viewOf(found);
		return {
			...view,
			jobs: approvals.book.usesOf(view.id).map(({ job: id, share }) => {
				const job = byId.get(id);
				return {
					id,
					share,
					...(job && { name: job.name, state: job.state, submitter: names.get(job.proposer) }),
				};
			}),
			notices: policy.autoApproveJobs && view.state === "active" ? [ACCEPTS_ANYWAY] : [],
		};
	}

	/**
	 * Revokes an approval and aborts its unfinished jobs here. Repeating it completes a revocation that a crash
	 * interrupted. Until then, those jobs fail when they resume.
	 * @throws AlthingError `approval.not_found`
	 */
	async revoke(params: { approval: string }, context: CallContext): Promise<ApprovalDetail> {
		const { approvals, jobs } = this.#parts;
		const approval = this.#find(params.approval);
		if (approvals.stateOf(approval) !== "revoked") await approvals.revoke(approval, actorOf(context.caller));

		const open = approvals.book
			.usesOf(approval.granted.facts.id)
			.filter(({ standing }) => standing === "open");
		const aborts = open.map(({ job }) =>
			jobs.abort({ job, reason: WITHDRAWN }, context).catch((error: unknown) => {
				if (!hasCode(error, "job.ended") && !hasCode(error, "job.not_found")) unlessNoFederation(error);
			}),
		);
		await Promise.all(aborts);
		return this.show(params);
	}

	/** @throws AlthingError `federation.not_member`, `job.not_found`, `data.not_found`, `approval.invalid` */
	async choices({ job }: { job?: string | undefined }): Promise<ApprovalChoices> {
		const { datasets } = this.#parts;
		const members = this.#chain().head.members.map(({ peer, organization }) => ({ peer, organization }));
		const registered = await datasets.list();
		return {
			members,
			datasets: registered.map(({ name }) => ({ name, columns: namedColumnsOf(datasets.require(name)) })),
			techniques: this.#techniques(),
			...(job !== undefined && { draft: await this.#draftFor(job) }),
		};
	}

	async #draftFor(job: string): Promise<NonNullable<ApprovalChoices["draft"]>> {
		const { datasets, self } = this.#parts;
		const claim = await this.#claimOf(job);

		const { spec, submitter, share } = claim;
		const dataset = datasets.require(spec.data.set);
		const needed = columnsNeeded(claim, dataset, self);
		return {
			purpose: (spec.description ?? "").split(":")[0]!.replace(/\s+/g, " ").trim(),
			members: this.#chain().head.members.flatMap(({ peer }) => (peer === submitter ? peer : [])),
			dataset: dataset.name,
			columns: needed,
			techniques: [spec.technique],
			share,
		};
	}

	/** For a job that does not wait, the share is what the job states. */
	async #claimOf(job: string): Promise<Pick<Claim, "spec" | "submitter" | "share">> {
		const { jobs, self } = this.#parts;
		const detail = await jobs.show({ job });
		if (detail.singleOrganization)
			throw invalid(
				`Job ${job} involves only this organization, so it needs no approval. Name a federated job.`,
			);

		const waiting = detail.decision === "pending" ? jobs.claimOf({ job }) : undefined;
		const spec = detail.spec as unknown as Claim["spec"];
		return waiting ?? { spec, submitter: detail.proposer, share: statedShare(spec, self) };
	}

	#chain(): NonNullable<Federation["chain"]> {
		const { chain } = this.#parts.federation;
		if (chain !== undefined) return chain;
		throw new AlthingError(
			"federation.not_member",
			"A standing approval covers the jobs of a federation, and this node is not a member of one.",
		);
	}

	#membersNamed(texts: readonly string[]): Terms["members"] {
		const roster = rosterOf(this.#chain().head);
		const peers = texts.map((text) => {
			const peer = peerNamed(roster, text);
			if (peer === undefined)
				throw invalid(`"${text}" is not a member. \`althing federation show\` lists them.`);
			return peer;
		});
		return roster.flatMap(({ peer, organization }) => (peers.includes(peer) ? { peer, organization } : []));
	}

	/** The policy's techniques, without those that run outside the federation. */
	#techniques(): string[] {
		const isJoint = (wanted: string) => ALL_TECHNIQUES.some(({ name, alone }) => name === wanted && !alone);
		return this.#parts.policy.techniques.filter(isJoint);
	}

	#allowed(techniques: readonly string[]): string[] {
		const allowed = this.#techniques();
		const other = techniques.find((name) => !allowed.includes(name));
		if (other === undefined) return [...new Set(techniques)];
		throw invalid(
			`The policy does not allow the technique "${other}" in the federation. It allows ${allowed.join(", ")}.`,
		);
	}

	#find(prefix: string): Approval {
		const all = [...this.#parts.approvals.book.approvals];
		const [found, another] = all.filter(([id]) => id.startsWith(prefix));
		if (found !== undefined && another === undefined) return found[1];

		const why = found === undefined ? "No standing approval has" : "Several standing approvals have";
		const message = `${why} an ID that begins with ${prefix}. \`althing approval ls\` lists them.`;
		throw new AlthingError("approval.not_found", message, { approval: prefix });
	}

	#viewOf(approval: Approval): ApprovalView {
		const { approvals } = this.#parts;
		const { granted, ended } = approval;
		const { id, purpose, members, columns, techniques, until, limits } = granted.facts;
		const used = approvals.usedOf(id);
		return {
			id,
			purpose,
			state: approvals.stateOf(approval),
			members,
			dataset: granted.dataset ?? "",
			columns,
			techniques,
			until,
			limits,
			used,
			left: leftOf(limits, used),
			grantedBy: granted.actor ?? "",
			grantedAt: granted.time,
			...(ended?.type === "approval.revoked" && { revokedBy: ended.actor, revokedAt: ended.time }),
		};
	}
}

/** Returns the schema's spelling of each column. Case is ignored, unless two columns differ only in case. */
function columnsNamed(given: Columns, dataset: RegisteredDataset): Columns {
	if (given === "all") return given;
	const known = namedColumnsOf(dataset);
	if (known.length === 0 && given.length > 0)
		throw invalid(
			`The node cannot determine which columns of ${dataset.name} a job reads, so the approval must cover all columns.`,
		);

	const chosen = given.map((text) => {
		const [only, another] = known.includes(text)
			? [text]
			: known.filter((name) => caseless(name) === caseless(text));
		if (only !== undefined && another === undefined) return only;
		throw invalid(
			`Dataset ${dataset.name} has no column "${text}" that jobs can read. \`althing data show ${dataset.name}\` lists the columns.`,
		);
	});
	return known.filter((name) => chosen.includes(name));
}

/** A node that has left its federation lists no jobs, but keeps its approvals. */
function unlessNoFederation(error: unknown): [] {
	if (hasCode(error, "federation.not_member")) return [];
	throw error;
}

function invalid(message: string): AlthingError {
	return new AlthingError("approval.invalid", message);
}
