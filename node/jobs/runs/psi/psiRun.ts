/** Runs a two-party private set intersection (PSI) job on this node. */
import { join } from "node:path";
import { AlthingError } from "#crypto/error.ts";
import { hashFields } from "#crypto/primitives/hash.ts";
import type { PeerId } from "#crypto/primitives/identity.ts";
import { randomBytes } from "#crypto/primitives/random.ts";
import { defineRecordKind } from "#node/api/restoreRules.ts";
import { charterHash } from "#protocols/federation/index.ts";
import {
	decodePsiMessage,
	encodePsiMessage,
	type PsiOptions,
	type PsiOutput,
	SetIntersection,
	standingIn,
} from "#protocols/psi/index.ts";
import { warningsField } from "#src/jobs/results/answerWarnings.ts";
import type { PsiPlan } from "#src/techniques/psi/countNoise.ts";
import { addedKeys } from "#src/techniques/psi/countNoise.ts";
import { lowRecallWarning } from "#src/techniques/psi/report/warnings.ts";
import { answersOnce } from "#src/techniques/psi/restarts.ts";
import { isRecipient, longestList, type PsiJob, stepsOf } from "#src/techniques/psi/specification.ts";
import type { KeyMeter } from "../../admission/keyQuota.ts";
import type { LocalWork } from "../../tasks/localWork.ts";
import { ChannelRun, type RunChannel } from "../channelRun.ts";
import { comparedBy, comparedEarlier, reportOutput } from "../computationEvents.ts";
import { JobChannel } from "../jobChannel.ts";
import {
	channelOf,
	checkReach,
	type Lineup,
	type OutOfReach,
	type Recovered,
	type Run,
	type RunKind,
	type RunSurroundings,
	type RunView,
	type StartedJob,
} from "../run.ts";
import { PsiKeys, type PsiSetting } from "./psiKeys.ts";
import { PsiWork } from "./psiWork.ts";
import { PublishedWork } from "./publishedWork.ts";

const NAME = defineRecordKind("psi", "discard");

export function psiRuns(site: LocalWork): RunKind {
	const keys = new PsiKeys(site);
	const suites: Suites = {
		points: new PsiWork(site, keys),
		published: new PublishedWork(site, keys),
	};
	return {
		name: NAME,
		async open(job, node) {
			const [first, second] = comparedIn(job);
			if (node.self.peer !== first && node.self.peer !== second) return onlooker(node);
			const meter = await site.keyQuota.meter(job, (reason) => node.onEvent({ kind: "waits", reason }));
			return new PsiRun(job, [first, second], node, keys, suites, meter, await keys.interrupted(job.jobId));
		},
		recover: async (jobId, records, job): Promise<Recovered> => {
			const { isComplete, attempt } = standingIn(records);
			if (!isComplete) return { charges: [], rounds: [] };
			await keys.settle(jobId, attempt);
			const round = { round: 0, attempt: 0, survivors: comparedAmong(job.participants, job), metrics: {} };
			return { charges: keys.finalCharges(jobId), rounds: [round] };
		},
		lacks: comparedAmong,
		forget: (jobId) => keys.close(jobId),
	};
}

/** The task executors for a published list, and for the other two-party protocols. */
interface Suites {
	readonly published: PublishedWork;
	readonly points: PsiWork;
}

/** @throws AlthingError `job.missing_participant`, `job.invalid` */
function comparedIn({ spec, participants }: StartedJob): readonly [PeerId, PeerId] {
	const { data, results } = spec as PsiJob;
	const named = [...(data.from ?? []), ...(results.to ?? []), data.publishedBy, results.value?.of];
	requireParticipants(named, participants);
	const [first, second, ...others] = comparedAmong(participants, { spec });
	if (first !== undefined && second !== undefined && others.length === 0) return [first, second];
	throw new AlthingError(
		"job.invalid",
		`This protocol compares two organizations, but the job has ${participants.length} participants. Name the two in data.from.`,
	);
}

/** Returns those of the peers whose records a job compares. The other participants only look on. */
export function comparedAmong(peers: readonly PeerId[], { spec }: Partial<Pick<Lineup, "spec">>): PeerId[] {
	return peers.filter((peer) => (spec as PsiJob | undefined)?.data.from?.includes(peer) ?? true);
}

/** @throws AlthingError `job.missing_participant` if a named organization is not a participant */
export function requireParticipants(
	named: readonly (string | undefined)[],
	participants: readonly string[],
): void {
	const missing = named.find((peer) => peer !== undefined && !participants.includes(peer));
	if (missing !== undefined)
		throw new AlthingError(
			"job.missing_participant",
			`The job names ${missing}, which is not a participant. Submit it again once that organization is ready to accept the job.`,
			{ missing },
		);
}

/**
 * Returns the run of a participant whose records are not compared. It learns nothing but that the job exists.
 */
export function onlooker({ onEvent }: RunSurroundings): Run {
	return {
		round: 1,
		start: () => onEvent({ kind: "done" }),
		receive: () => true,
		connectivity: () => {},
		view: () => ({}),
		stop: async () => {},
	};
}

class PsiRun extends ChannelRun {
	readonly #keys: PsiKeys;
	readonly #parties: readonly [PeerId, PeerId];
	readonly #machine: SetIntersection;
	protected readonly channel: RunChannel;
	readonly #setting: PsiSetting;
	readonly #meter: KeyMeter;
	/** Whether the journal already recorded completion at startup. */
	readonly #wasComplete: boolean;

	/** @throws AlthingError `psi.bad_record` */
	constructor(
		job: StartedJob,
		parties: readonly [PeerId, PeerId],
		node: RunSurroundings,
		keys: PsiKeys,
		suites: Suites,
		meter: KeyMeter,
		interrupted: PsiOptions["interrupted"],
	) {
		super(job, node);
		const { self, charter } = node;
		const { jobId, seed, plan } = job;
		const spec = job.spec as PsiJob;
		this.#keys = keys;
		this.#parties = parties;
		const { publishedBy } = spec.data;
		this.#meter = meter;
		const recipients = parties.filter((peer) => isRecipient(spec, peer));
		const place = parties.indexOf(self.peer);
		const other = parties[1 - place] as PeerId;
		const told = { self: recipients.includes(self.peer), other: recipients.includes(other) };
		const noise = plan.planned as PsiPlan;
		const inKeys = (entries: number) => Math.ceil(entries / stepsOf(spec));
		this.#setting = {
			place,
			other,
			told,
			maximumKeys:
				longestList(spec, { isRecipient: told.other }) + (noise === null ? 0 : 2 * addedKeys(noise)),
			count: async ({ id, keys, maximumKeys }) => {
				if (told.other && noise === null)
					await meter.count({ id, keys: inKeys(keys), maximumKeys: inKeys(maximumKeys) });
			},
			countsOnly: spec.results.kind !== "records",
			path: join(node.resultsDirectory, `${spec.name}-${jobId.slice(0, 12)}.csv`),
		};
		const options: PsiOptions = {
			self: self.peer,
			jobId,
			parties,
			planHash: hashFields("althing/psi-parties/1", plan.hash, charterHash(charter), seed, ...parties),
			recipients,
			countsOnly: this.#setting.countsOnly,
			commits: spec.protocol === "ristretto255" || publishedBy !== undefined,
			answersOnce: answersOnce(spec),
			maximumKeys: this.#setting.maximumKeys,
			phaseTimeoutMs: spec.aggregation.phaseTimeoutMs,
			random: randomBytes,
			writeAheads: job.records,
			// A published list is cached on disk anyway.
			interrupted: publishedBy === undefined ? interrupted : undefined,
		};
		const work = publishedBy === undefined ? suites.points : suites.published;
		this.#machine = new SetIntersection(options);
		this.channel = new JobChannel(this.#machine, node, {
			name: channelOf({ name: NAME }, jobId),
			encode: encodePsiMessage,
			decode: decodePsiMessage,
			execute: (task) => work.execute(job, this.#setting, task),
			onOutput: (output) => this.#onOutput(output),
		});
		this.#wasComplete = this.#machine.done;
	}

	get round(): number {
		return this.#machine.done ? 1 : 0;
	}

	outOfReach(): OutOfReach | undefined {
		const parties = [this.node.self.peer, this.#setting.other];
		return this.#machine.done ? undefined : checkReach(parties, this.node);
	}

	get awaitsAgreement(): boolean {
		return this.#meter.isHalted;
	}

	agree(): boolean {
		return this.#meter.agree();
	}

	override view(): RunView {
		return { ...this.#meter.view(), ...this.#answer() };
	}

	/** The local result: the size of the intersection and the path of its file. */
	#answer(): RunView {
		const { learned } = this.#machine;
		if (learned === undefined) return {};
		const { keys, results } = this.job.spec as PsiJob;
		if (!this.#setting.countsOnly)
			return { answer: { ...learned, file: this.#setting.path, ...warningsField([lowRecallWarning(keys)]) } };
		const { value } = results;
		const noise = this.job.plan.planned as PsiPlan;
		const step = value === undefined ? 1 : value.largest / value.steps;
		const { matches, unreadable } = learned;
		return {
			answer: {
				...(value === undefined ? { matches } : { sum: matches * step }),
				// A differentially private answer must not include an exact count of local records.
				...(noise === null ? { unreadable } : { standardError: noise.sigma * step }),
			},
		};
	}

	override async stop(): Promise<void> {
		await this.channel.stop();
		await this.#meter.stop();
		await this.#keys.close(this.job.jobId);
	}

	async #onOutput(output: PsiOutput): Promise<void> {
		if (output.kind === "done" || output.kind === "ended") await this.#meter.stop();
		if (output.kind === "done") {
			if (this.#wasComplete) await this.node.onEvent(comparedEarlier(this.job));
			else await this.#onCompared();
			await this.node.onEvent({ kind: "done" });
		} else if (!this.#meter.overrides(output)) {
			const missing = [this.#setting.other];
			await reportOutput(
				output.kind === "waits" ? { kind: "waits", missing } : output,
				this.node,
				"comparison",
			);
		}
	}

	/** Reports the public outcome: only that the PSI took place. */
	async #onCompared(): Promise<void> {
		const { jobId, spec } = this.job;
		const charges = await this.#keys.settle(jobId, this.#machine.attempt);
		const { protocol } = spec as PsiJob;
		const event = comparedBy(this.job, this.#parties, protocol, this.channel.usage(), charges);
		await this.node.onEvent(event);
	}
}
