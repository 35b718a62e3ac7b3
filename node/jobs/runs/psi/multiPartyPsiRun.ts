/** Runs a multi-party private set intersection (PSI) job on this node. */
import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { defineRecordKind } from "#node/api/restoreRules.ts";
import { type Learned, type ManyOutput, standingIn } from "#protocols/psi/many/index.ts";
import { hashesFrom } from "#src/techniques/psi/lists/keyList.ts";
import { canBeEnough, ENOUGH, MAX_COMPARED } from "#src/techniques/psi/organizations.ts";
import type { PsiJob } from "#src/techniques/psi/specification.ts";
import type { LocalWork } from "../../tasks/localWork.ts";
import { ChannelRun } from "../channelRun.ts";
import { comparedBy, comparedEarlier, reportOutput } from "../computationEvents.ts";
import {
	channelOf,
	checkReach,
	type OutOfReach,
	type Recovered,
	type RunKind,
	type RunSurroundings,
	type RunView,
	type StartedJob,
} from "../run.ts";
import { CommonKeys } from "./commonKeys.ts";
import { type KeySetting, PsiKeys } from "./psiKeys.ts";
import { comparedAmong, onlooker, requireParticipants } from "./psiRun.ts";

const NAME = defineRecordKind("psi_of_many", "discard");

export function multiPartyPsiRuns(site: LocalWork): RunKind {
	const keys = new PsiKeys(site);
	return {
		name: NAME,
		async open(job, node) {
			const { parties, recipients } = comparedIn(job);
			if (!parties.includes(node.self.peer)) return onlooker(node);
			return PsiOfManyRun.open(job, node, site, keys, parties, recipients);
		},
		recover: async (_, records, job): Promise<Recovered> => {
			const { isOver } = standingIn(records);
			const round = { round: 0, attempt: 0, survivors: comparedAmong(job.participants, job), metrics: {} };
			return { charges: [], rounds: isOver ? [round] : [] };
		},
		lacks: comparedAmong,
		forget: (jobId) => keys.close(jobId),
	};
}

/**
 * Returns the parties in index order. If the submitter is a recipient, it goes first and does most of the
 * work.
 * @throws AlthingError `job.missing_participant`, `job.invalid`
 */
function comparedIn({ spec, participants, submitter }: StartedJob): {
	readonly parties: readonly PeerId[];
	readonly recipients: readonly PeerId[];
} {
	const { data, results } = spec as PsiJob;
	requireParticipants([...(data.from ?? []), ...(results.to ?? [])], participants);
	const compared = comparedAmong(participants, { spec });
	const recipients = compared.filter((peer) => results.to?.includes(peer) ?? true);
	if (compared.length < 2 || compared.length > MAX_COMPARED || recipients.length === 0)
		throw new AlthingError(
			"job.invalid",
			`PSI supports 2 to ${MAX_COMPARED} organizations, but this job has ${compared.length}.`,
		);
	if (results.atLeast !== undefined && !canBeEnough(results.atLeast, compared.length))
		throw new AlthingError(
			"job.invalid",
			`The job asks for records held by ${results.atLeast} of ${compared.length} organizations, but that number must be ${ENOUGH}.`,
		);
	const rank = (peer: PeerId) => (recipients.includes(peer) ? (peer === submitter ? 0 : 1) : 2);
	return { parties: [...compared].sort((a, b) => rank(a) - rank(b)), recipients };
}

class PsiOfManyRun extends ChannelRun {
	readonly #keys: PsiKeys;
	readonly #parties: readonly PeerId[];
	readonly #setting: KeySetting;
	/** The number of organizations that must hold a key; undefined if all must. */
	readonly #atLeast: number | undefined;
	#comparison!: CommonKeys;
	#hashes: Promise<Uint8Array> | undefined;
	/** Whether the journal already recorded completion at startup. */
	#wasDone = false;

	static async open(
		job: StartedJob,
		node: RunSurroundings,
		site: LocalWork,
		keys: PsiKeys,
		parties: readonly PeerId[],
		recipients: readonly PeerId[],
	): Promise<PsiOfManyRun> {
		const run = new PsiOfManyRun(job, node, keys, parties, recipients);
		await run.#open(site, recipients);
		return run;
	}

	private constructor(
		job: StartedJob,
		node: RunSurroundings,
		keys: PsiKeys,
		parties: readonly PeerId[],
		recipients: readonly PeerId[],
	) {
		super(job, node);
		this.#keys = keys;
		this.#parties = parties;
		const { atLeast } = (job.spec as PsiJob).results;
		this.#atLeast = atLeast === parties.length ? undefined : atLeast;
		this.#setting = {
			place: parties.indexOf(node.self.peer),
			told: { self: recipients.includes(node.self.peer), other: true },
			countsOnly: false,
			path: join(node.resultsDirectory, `${job.spec.name}-${job.jobId.slice(0, 12)}.csv`),
		};
	}

	async #open(site: LocalWork, recipients: readonly PeerId[]): Promise<void> {
		const { records, spec } = this.job;
		const comparison = {
			name: channelOf({ name: NAME }, this.job.jobId),
			parties: this.#parties,
			recipients,
			atLeast: this.#atLeast,
			fewest: 0,
			maximumRecords: (spec as PsiJob).data.maximumRecords,
			maximumKeysQueried: (spec as PsiJob).data.maximumKeysQueried,
			hash: () => this.#hash(),
			list: async (common: Uint8Array) => this.#list(common, site),
			onOutput: (output: ManyOutput) => this.#onOutput(output),
		};
		this.#comparison = await CommonKeys.open(this.job, this.node, site, comparison, records);
		this.#wasDone = this.#comparison.done;
	}

	protected get channel(): CommonKeys {
		return this.#comparison;
	}

	get round(): number {
		return this.#comparison.done ? 1 : 0;
	}

	/** Every party is needed. */
	outOfReach(): OutOfReach | undefined {
		return this.#comparison.done ? undefined : checkReach(this.#parties, this.node);
	}

	get awaitsAgreement(): boolean {
		return this.#comparison.meter.isHalted;
	}

	agree(): boolean {
		return this.#comparison.meter.agree();
	}

	/** The local result: the size of the intersection and the path of its file. */
	override view(): RunView {
		const { learned, meter } = this.#comparison;
		return { ...meter.view(), ...(learned && { answer: { ...learned, file: this.#setting.path } }) };
	}

	override async stop(): Promise<void> {
		await this.#comparison.stop();
		await this.#keys.close(this.job.jobId);
	}

	/** Computed once, because the keys are shuffled and records are looked up by that order. */
	#hash(): Promise<Uint8Array> {
		const hash = async () => {
			const { keys } = await this.#keys.hash(this.job, this.#setting);
			return hashesFrom(this.#keys.filesOf(this.job.jobId).keys, 0, keys);
		};
		this.#hashes ??= hash();
		// The next task tries again.
		this.#hashes.catch(() => {
			this.#hashes = undefined;
		});
		return this.#hashes;
	}

	async #list(common: Uint8Array, site: LocalWork): Promise<Learned> {
		const places = await site.onKeys(this.job, "commonPlaces", common, await this.#hash());
		// With a threshold, the hashes are still needed while the other parties look up their keys.
		if (this.#atLeast === undefined) this.#hashes = undefined;
		return (await this.#keys.learn(this.job, this.#setting, places)).learned;
	}

	async #onOutput(output: ManyOutput): Promise<void> {
		if (output.kind !== "done") {
			await reportOutput(output, this.node, "comparison");
			return;
		}
		if (this.#wasDone) await this.node.onEvent(comparedEarlier(this.job));
		else await this.#onCompared();
		await this.node.onEvent({ kind: "done" });
	}

	/** Reports the public outcome: only that the PSI took place. */
	async #onCompared(): Promise<void> {
		const { protocol } = this.job.spec as PsiJob;
		await this.node.onEvent(comparedBy(this.job, this.#parties, protocol, this.#comparison.usage(), []));
	}
}
