/** What trainers' processes state about their models and records, and the jobs that are completed from it. */
import { AlthingError } from "../../crypto/error.ts";
import type { OpenJob } from "../../src/catalog/protocolChoice.ts";
import type { ResolvedSpecification } from "../../src/catalog/specification.ts";
import type { JobCode } from "../../src/jobs/traits.ts";
import { buffersNeed } from "../../src/techniques/training/job/bufferChoice.ts";
import type { ResolvedJobSpec } from "../../src/techniques/training/job/jobSpec.ts";
import { leavesRoundOpen, withEpochDefaults } from "../../src/techniques/training/job/loopChoice.ts";
import { type ModelChoice, namedTrainerSchema } from "../../src/techniques/training/job/modelChoice.ts";
import { argumentsText } from "../../src/techniques/training/job/scriptArguments.ts";
import { withFineTuning } from "../../src/techniques/training/job/untunedJob.ts";
import type { Approvals } from "./approvals.ts";
import { withStrategy } from "./apps.ts";
import type { Attached } from "./attachment.ts";
import { type Attachments, type BroughtModel, type Starts, startingParameters } from "./attachments.ts";
import type { Bundles } from "./bundles.ts";
import { epochNotice } from "./epochNotice.ts";
import { otherConfigError } from "./manifest.ts";
import type { RemoteTrainers } from "./remote/remoteTrainers.ts";
import { findRegisteredRecords, requireSame } from "./requirements.ts";
import type { Asker } from "./startQueue.ts";

type TrainerModel = Extract<ModelChoice, { kind: "trainer" }>;

/** What a process stated when it attached. */
interface Stated extends Starts {
	readonly attached: Attached;
	readonly model: TrainerModel;
}

/** What one process of a bundle stated. It has ended since. */
interface Statement {
	readonly run: string;
	readonly attached: Attached;
	/** See {@link Bundles.recordsStamp}. */
	readonly stamp: string | undefined;
	readonly atMs: number;
}

/** The process has ended by the time that its job is signed, so its parameters are kept too. */
interface Submitted extends Stated, Statement {
	readonly parameters: Float32Array;
}

interface Loading {
	readonly key: string;
	readonly askers: Asker[];
	readonly hasBegun: () => boolean;
	readonly loaded: Promise<{ readonly stated: Submitted; readonly source: Pick<Attachments, "quote"> }>;
}

/** How long a statement can admit a job. A change deep in a folder of records does not show in its stamp. */
const FRESH_MS = 86_400_000;
/** Any member can propose jobs with new arguments, so only this many runs of a trainer are remembered. */
const MAX_RUNS = 64;

const NO_ADAPTER_NOTICE =
	"The export will have no PEFT adapter, because the job has no model.adapter. The node fills in that setting if the job only names its trainer. Without an adapter, load model.safetensors with `althing_node.torch.load_weights`.";

export class StatedModels {
	readonly #approvals: Approvals;
	readonly #attachments: Attachments;
	readonly #bundles: Bundles;
	/** By trainer: the model of the bundle that was last submitted or registered here. */
	readonly #submitted = new Map<string, Submitted>();
	readonly #remote: Pick<RemoteTrainers, "recallModel"> | undefined;
	/** By trainer: the model of a process on another machine, if a job was last drafted while none was attached. */
	readonly #recalled = new Map<string, BroughtModel>();
	/** By trainer: the last statement that was needed to admit a job. */
	readonly #admitted = new Map<string, Statement>();
	/** The processes that are loading or wait for their turn. */
	readonly #loading = new Set<Loading>();
	/** By trainer, and then by {@link runOf}: the hashes of the records that it last read. */
	readonly #contents = new Map<string, Map<string, string[]>>();

	constructor(
		approvals: Approvals,
		attachments: Attachments,
		bundles: Bundles,
		remote?: Pick<RemoteTrainers, "recallModel">,
	) {
		this.#remote = remote;
		this.#approvals = approvals;
		this.#attachments = attachments;
		this.#bundles = bundles;
	}

	/** Forgets what a trainer's code has stated, or that of all trainers. */
	forget(name?: string): void {
		for (const known of [this.#submitted, this.#recalled, this.#admitted, this.#contents])
			if (name === undefined) known.clear();
			else known.delete(name);
	}

	/** Returns the job file's `model` section for the attached process, or undefined if none is attached. */
	modelOf(
		name: string,
		code = this.#approvals.require(name).code,
		attachments: Pick<Attachments, "brought"> = this.#attachments,
	): TrainerModel | undefined {
		const brought = attachments.brought(name);
		if (brought === undefined) return undefined;
		const { layout, buffers, adapter, base, flower, flare } = brought.attached;
		const copied = (tensors: Attached["layout"]) =>
			tensors.map(([tensor, shape]): [string, number[]] => [tensor, [...shape]]);
		return {
			kind: "trainer",
			name,
			code,
			base,
			start: brought.start,
			layout: copied(layout),
			...(buffers && { buffers: copied(buffers) }),
			...(adapter && { adapter }),
			...(flower && { flower: flower.configs }),
			...(flare && { loop: "flare" }),
		};
	}

	/**
	 * Completes a job that only names a trainer, using the model of the attached process. The job's own keys win.
	 * @param brought the approved version that the job brings; by default the last one, if the trainer has any
	 * @throws AlthingError `trainer.not_found`, `trainer.away`, `trainer.cannot_start`, `trainer.other_trainer`
	 */
	async named(job: OpenJob, brought?: JobCode): Promise<OpenJob> {
		const trainer = namedTrainerSchema.safeParse(job.model);
		if (!trainer.success) return job;
		const written = trainer.data;
		const version = brought ?? this.#bundles.latest(written.name);
		const stated = await (version === undefined
			? this.#attachedModel(written.name)
			: this.bundled({ ...version, arguments: written.arguments }));

		// Admission refuses such a job if the model cannot do without its buffers.
		const { buffers: _, ...trainable } = { ...stated.model, start: stated.startWithoutBuffers };
		const model = { ...(buffersNeed(job) === undefined ? stated.model : trainable), ...written };
		const { flower, flare, epoch, learningRateFactors } = stated.attached;
		const app = flower ?? flare;
		if (app !== undefined) return withStrategy({ ...job, model }, app);
		if (written.loop === "epoch" || (epoch === true && written.loop === undefined && leavesRoundOpen(job)))
			return withEpochDefaults({ ...job, model: { ...model, loop: "epoch" } });
		return withFineTuning({ ...job, model }, learningRateFactors);
	}

	/** Returns what the submitter should know about how a job uses its trainer. Runs nothing. */
	notices(spec: ResolvedSpecification): string[] {
		const { model } = spec as Partial<ResolvedJobSpec>;
		if (model?.kind !== "trainer") return [];
		const stated = model.bundle
			? this.#submitted.get(model.name)
			: (this.#attachments.brought(model.name) ?? this.#recalled.get(model.name));
		const notice = stated?.attached.epoch === true ? epochNotice(spec as ResolvedJobSpec) : undefined;
		const lacksAdapter = stated?.attached.adapter !== undefined && model.adapter === undefined;
		return [...(notice === undefined ? [] : [notice]), ...(lacksAdapter ? [NO_ADAPTER_NOTICE] : [])];
	}

	async #attachedModel(name: string): Promise<Stated> {
		// A process on another machine may be in a queue for hours. Every round checks the one that attaches.
		const isAttached = this.#attachments.brought(name) !== undefined;
		const recalled = isAttached ? undefined : await this.#remote?.recallModel(name);
		if (recalled !== undefined) {
			this.#recalled.set(name, recalled);
			return { ...recalled, model: this.modelOf(name, undefined, { brought: () => recalled })! };
		}

		this.#recalled.delete(name);
		await this.#attachments.require(name);
		const [brought, model] = [this.#attachments.brought(name), this.modelOf(name)];
		// The process may have left meanwhile.
		return brought && model ? { ...brought, model } : await this.#attachedModel(name);
	}

	/**
	 * Runs an approved version once, for the `model` section of the jobs that bring it.
	 * @throws AlthingError `trainer.not_approved`, `trainer.away`, `trainer.cannot_start`
	 */
	async bundled(version: JobCode): Promise<Submitted> {
		const stamp = await this.#bundles.recordsStamp(version.name);
		const known = this.#submitted.get(version.name);
		if (known?.run === runOf(version) && known.stamp === stamp) return known;

		const { stated } = await this.#load(version, stamp, {});
		return stated;
	}

	/** Starts a version, or joins a start that is under way with the same arguments and records. */
	#load(version: JobCode, stamp: string | undefined, asker: Asker): Loading["loaded"] {
		const { name, code } = version;
		const run = runOf(version);
		const key = `${name} ${run} ${stamp}`;
		// Joining a start that still waits would put this asker behind another's slow code.
		const known = [...this.#loading].find(
			(one) => one.key === key && (one.hasBegun() || one.askers[0]?.member === asker.member),
		);
		known?.askers.push(asker);
		if (known !== undefined) return known.loaded;

		const askers = [asker];
		const read = (attached: Attached, source: Attachments) => {
			const statement = { run, attached, stamp, atMs: Date.now() };
			const model = { ...this.modelOf(name, code, source)!, bundle: true as const };
			const parameters = source.parametersOf(name, attached);
			const stated = { ...source.brought(name)!, ...statement, model, parameters };
			// A proposal must not displace the parameters that a job of this node starts from.
			if (askers.some(({ isWanted }) => isWanted === undefined)) this.#submitted.set(name, stated);
			else this.#admitted.set(name, statement);
			this.#noteRecords(version, attached);
			return { stated, source };
		};
		const isWanted = () => askers.some((one) => one.isWanted?.() !== false);
		let hasBegun = false;
		const onTurn = () => {
			hasBegun = true;
		};
		const loaded = this.#bundles
			.inspect(version, read, undefined, { member: asker.member, isWanted, onTurn })
			.finally(() => this.#loading.delete(loading));
		const loading: Loading = { key, askers, hasBegun: () => hasBegun, loaded };
		this.#loading.add(loading);
		return loaded;
	}

	/** Looks up a trainer's initial parameters by hash, so that a job can start from them. */
	startWith(hash: string): Float32Array | undefined {
		const submitted = [...this.#submitted.values(), ...this.#recalled.values()].map((one) =>
			startingParameters(one, hash),
		);
		return submitted.find((parameters) => parameters !== undefined) ?? this.#attachments.startWith(hash);
	}

	/**
	 * Runs a job's approved code, so that a mismatch shows before the job is accepted. A recent statement of the same
	 * version and arguments can pass the job, but not fail it. The job's own process is checked again in every round.
	 * @param content the hash of the dataset's records at registration
	 * @throws AlthingError `data.changed`, `trainer.bad_argument`, or as `Bundles.inspect` and {@link requireSame}
	 */
	async requireFit(
		version: JobCode,
		spec: ResolvedSpecification,
		content: string | undefined,
		asker: Asker & Required<Pick<Asker, "isWanted">>,
	): Promise<void> {
		const stamp = await this.#bundles.recordsStamp(version.name);
		const bundle = await this.#bundles.versions.approved(version);
		const configError = (attached: Attached) =>
			bundle && otherConfigError(bundle, spec as ResolvedJobSpec, attached);
		const vouches = (known: Statement | undefined) =>
			known?.run === runOf(version) &&
			known.stamp === stamp &&
			Date.now() - known.atMs < FRESH_MS &&
			findRegisteredRecords(known.attached, content) !== undefined &&
			fits(spec as ResolvedJobSpec, known.attached) &&
			configError(known.attached) === undefined;
		if ([this.#submitted, this.#admitted].some((known) => vouches(known.get(version.name)))) return;

		const { stated, source } = await this.#load(version, stamp, asker);
		requireSame(spec as ResolvedJobSpec, stated.attached, source);
		const error = configError(stated.attached) ?? this.otherRecords(version, spec.data.set, content);
		if (error !== undefined) throw error;
	}

	/**
	 * Returns `data.changed` if a version has run here, and has read other records than a dataset has. Runs nothing.
	 * @param content the hash of the dataset's records at registration
	 */
	otherRecords(version: JobCode, set: string, content: string | undefined): AlthingError | undefined {
		const { name, code } = version;
		const read = this.#contents.get(name)?.get(runOf(version));
		if (read === undefined || read.some((one) => one === content)) return undefined;

		const differs = `version ${code.slice(0, 12)} of trainer ${name} reads records or features that differ from those of dataset ${set}`;
		const register = `\`althing data rm ${set}\` and \`althing data add ${set} trainer://${name}\` with its earlier options, which keeps the budget. Then try again`;
		return new AlthingError(
			"data.changed",
			version.arguments === undefined
				? `${differs}. The operator must run ${register}`
				: `${differs}. A dataset is registered without model.arguments, so the arguments must not change its records. If the code has changed the records, the operator must run ${register}`,
		);
	}

	#noteRecords(version: JobCode, { records, formerRecords = records }: Attached): void {
		const contents = [records.content, formerRecords.content];
		const others = [...(this.#contents.get(version.name) ?? [])].slice(1 - MAX_RUNS);
		this.#contents.set(version.name, new Map([...others, [runOf(version), contents]]));
	}
}

function fits(spec: ResolvedJobSpec, attached: Attached): boolean {
	try {
		requireSame(spec, attached, { quote: () => "" });
		return true;
	} catch (error) {
		if (error instanceof AlthingError) return false;
		throw error;
	}
}

/** Identifies a version together with its arguments, which may change its model and its records. */
function runOf({ code, arguments: values }: JobCode): string {
	return `${code} ${argumentsText(values)}`;
}
