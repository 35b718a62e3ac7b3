/**
 * Admits jobs that bring their code. A member fetches the bundle before it answers, and serves it to other members once
 * it has approved it.
 */
import { z } from "zod";
import { decodeCanonical, encodeCanonical } from "#crypto/encoding/cbor.ts";
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import type { JobAgreement } from "#protocols/agreement/index.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import { traitsOf } from "#src/catalog/techniques.ts";
import type { JobCode } from "#src/jobs/traits.ts";
import type { CodeReview } from "../../api/jobs/trainers.ts";
import type { Datasets } from "../../data/datasets.ts";
import type { Logger } from "../../logging/logger.ts";
import type { Network, Packet } from "../../network/port.ts";
import { type Bundle, decodeBundle, encodeBundle, MAX_BUNDLE_BYTES } from "../../trainers/bundle.ts";
import { type Bundles, notApproved, notWanted } from "../../trainers/bundles.ts";
import { requireDeclared } from "../../trainers/manifest.ts";
import { type Acceptance, type Refusal, refusalBy } from "./judgement.ts";

const METHOD = "bundle";
const questionSchema = z.strictObject({ jobId: z.string().max(64) });
const ANSWER_MS = 20_000;
/** How many members besides the submitter are asked. */
const MAX_OTHERS = 3;

interface Proposed {
	readonly jobId: string;
	readonly spec: ResolvedSpecification;
	readonly proposal: { readonly submitter: PeerId };
}

interface Undecided extends Proposed {
	readonly agreement: Pick<JobAgreement, "isOpen" | "ownResponse">;
	readonly paused: boolean;
	readonly hasExpired: boolean;
}

interface Options {
	readonly network: Network;
	readonly datasets: Pick<Datasets, "attachedJobs" | "get">;
	readonly log: Pick<Logger, "warn">;
}

export class TravelingCode {
	readonly #options: Options;
	/** The jobs whose code is being started, once for each check. */
	readonly #checking: Proposed[] = [];

	constructor(options: Options) {
		this.#options = options;
	}

	get #bundles(): Bundles {
		return this.#options.datasets.attachedJobs.bundles;
	}

	/**
	 * Serves the code of known jobs. Code that nobody here has approved never leaves.
	 * @returns a function that stops serving
	 */
	serve(jobOf: (jobId: string) => Proposed | undefined | Promise<Proposed | undefined>): () => void {
		return this.#options.network.onRequest(METHOD, async (_, { body }): Promise<Packet> => {
			const spec = (await jobOf(questionSchema.parse(decodeCanonical(body, 1024)).jobId))?.spec;
			const version = spec && traitsOf(spec).code;
			const bundle = version && (await this.#bundles.versions.approved(version));
			return {
				body: encodeCanonical({ found: bundle !== undefined }),
				...(bundle && { blob: encodeBundle(bundle) }),
			};
		});
	}

	/** Refuses a job whose code the operator has not allowed. Fetches nothing. */
	refusal(spec: ResolvedSpecification): Refusal | undefined {
		const { code } = traitsOf(spec);
		const error = code && this.#bundles.refusal(code.name);
		return error && refusalBy(error);
	}

	/**
	 * Completes the policy's verdict. A job is refused if this node cannot isolate its code, and is accepted without a
	 * person only if a person has approved that version.
	 */
	async verdictOn<Verdict extends Acceptance>(
		job: Undecided,
		verdict: Verdict,
	): Promise<Verdict | Acceptance> {
		const { code } = traitsOf(job.spec);
		// Only approved code can count the records, so the first version arrives before its dataset is registered.
		const lacksData = verdict.decision === "refuse" && verdict.code === "policy.no_data";
		if (code === undefined || (verdict.decision === "refuse" && !lacksData)) return verdict;

		try {
			const bundle = await this.#bundleOf(job, code);
			requireDeclared(bundle, code.arguments);
			if (this.#bundles.versions.isApproved(code)) await this.#bundles.requireRunnable(code.name, bundle);
		} catch (error) {
			// Even a refusal without a reason would tell the submitter whether a requirement of its choice holds here.
			const waits = hasCode(error, "job.no_code") || hasCode(error, "trainer.unmet_requirements");
			return waits ? { decision: "ask" } : refusalBy(error);
		}
		if (verdict.decision !== "accept") return { decision: "ask" };

		return this.requireReady(job, job.proposal.submitter).then(
			() => verdict,
			// The others would read a refusal's reason, and this one may come from the code.
			(): Acceptance => ({ decision: "ask" }),
		);
	}

	/**
	 * Checks that a job's code is approved, starts in isolation, and has the job's model and the registered records.
	 * @param member whose proposal causes the start, unless a person here does
	 * @throws AlthingError `trainer.needs_approval`, `trainer.not_approved`, `job.decided` if the job was decided or ended
	 *   meanwhile, or as `StatedModels.requireFit`
	 */
	async requireReady(job: Undecided, member?: PeerId): Promise<void> {
		const { spec } = job;
		const { code } = traitsOf(spec);
		if (code === undefined) return;

		const { versions } = this.#bundles;
		if (!versions.isApproved(code)) throw notApproved(code, versions.waiting(code)?.id);
		const { datasets } = this.#options;
		const content = datasets.get(spec.data.set)?.content;
		const isOpen = () => job.agreement.isOpen && job.agreement.ownResponse === undefined && !job.hasExpired;
		// A person may approve a paused job, but the policy does not answer one.
		const isWanted = () => isOpen() && (member === undefined || !job.paused);
		this.#checking.push(job);
		try {
			await datasets.attachedJobs.models.requireFit(code, spec, content, { member, isWanted });
		} finally {
			this.#checking.splice(this.#checking.indexOf(job), 1);
		}
		if (!isWanted()) throw notWanted(code);
	}

	/** Returns the status text of a proposal whose answer waits for its code. */
	notice(job: Proposed): string | undefined {
		if (!this.#checking.includes(job)) return undefined;
		return `The code of trainer ${traitsOf(job.spec).code?.name} is loading here, to check that it fits the job.`;
	}

	/** Returns why a job cannot be approved, if its code is already known to read other records than its dataset has. */
	misfit({ spec }: Pick<Proposed, "spec">): string | undefined {
		const { code } = traitsOf(spec);
		const { datasets } = this.#options;
		const own = datasets.get(spec.data.set);
		return (
			code && own && datasets.attachedJobs.models.otherRecords(code, spec.data.set, own.content)?.message
		);
	}

	/**
	 * Returns a job's code for its approver, or undefined if it brings none.
	 * @throws AlthingError `job.no_code`, or as `Bundles.receive`
	 */
	async review(job: Proposed): Promise<CodeReview | undefined> {
		const { code } = traitsOf(job.spec);
		return code && this.#bundles.review(code.name, await this.#bundleOf(job, code));
	}

	async #bundleOf(job: Proposed, code: JobCode): Promise<Bundle> {
		const bundles = this.#bundles;
		const refusal = bundles.refusal(code.name);
		if (refusal !== undefined) throw refusal;
		const approved = await bundles.versions.approved(code);
		if (approved !== undefined) return approved;

		const waiting =
			bundles.versions.waiting(code) ??
			(await bundles.obtain(code, job.proposal.submitter, () => this.#fetch(job, code)));
		waiting.isListed ||= this.#options.datasets.get(job.spec.data.set) === undefined;
		return waiting.bundle;
	}

	async #fetch({ jobId, proposal: { submitter } }: Proposed, { code }: JobCode): Promise<Bundle> {
		const { network, log } = this.#options;
		const others = network
			.peers()
			.flatMap(({ peer, connected }) => (connected && peer !== submitter ? [peer] : []));
		const question = { body: encodeCanonical({ jobId }) };
		for (const peer of [submitter, ...others.slice(0, MAX_OTHERS)]) {
			try {
				const { blob } = await network.request(peer, METHOD, question, {
					timeoutMs: ANSWER_MS,
					answerBytes: MAX_BUNDLE_BYTES,
				});
				if (blob !== undefined) return decodeBundle(blob, code);
			} catch (error) {
				log.warn({ job: jobId, peer, err: error }, "could not fetch the job's code from this member");
			}
		}
		const message = `no member has sent valid code with the job's hash ${code.slice(0, 12)}. Try again when its submitter is connected`;
		throw new AlthingError("job.no_code", message, { job: jobId });
	}
}
