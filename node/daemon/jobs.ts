/** Opens the job runners, records the model of each finished round, and drains rounds before a shutdown. */

import { join } from "node:path";
import { toHex } from "../../crypto/encoding/cbor.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import { DEFAULT_TIMING } from "../../protocols/aggregation/index.ts";
import type { CharterChain } from "../../protocols/federation/index.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { entriesOf } from "../../src/data/mapping/keys.ts";
import { protocolRounds } from "../../src/techniques/training/evaluation/evaluationBudget.ts";
import { namedMetricsIn } from "../../src/techniques/training/evaluation/namedMetrics.ts";
import type { JobSpec } from "../../src/techniques/training/job/jobSchema.ts";
import { isForApp, keepsServerState } from "../../src/techniques/training/job/loopChoice.ts";
import { defineDataFile } from "../api/restoreRules.ts";
import { logModel } from "../compliance/registers/descent.ts";
import { jobPayloadBytes } from "../config/payloads.ts";
import { mappingOf } from "../data/registered.ts";
import { charterWithHash } from "../federation/storedChain.ts";
import { AllJobs } from "../jobs/allJobs.ts";
import { Jobs } from "../jobs/jobs.ts";
import type { JobsOptions } from "../jobs/jobsOptions.ts";
import { nobodyElse, ownCharter, ownFederationId } from "../jobs/singleOrganization.ts";
import { RoundHistory } from "../jobs/state/roundHistory.ts";
import type { Part } from "../lifecycle/lifecycle.ts";
import { findModelSpec } from "../models/families.ts";
import { evaluatesFinalModel } from "../models/recordedModels.ts";
import { appOutcome, readLog } from "../trainers/apps.ts";
import type { NodeContext } from "./context.ts";
import type { LocalParts } from "./data.ts";

const RESULTS_FOLDER = defineDataFile("results", {
	subject: "PSI files",
	advice: "Jobs keep their counts, but backups omit the files of matching keys, which are not encrypted.",
});

/** How long a job waits for the remaining members' responses after enough members have accepted. */
const GATHER_MS = 5_000;

/** The group that a runner's jobs belong to: the federation, or this organization. */
type JobScope = Pick<
	JobsOptions,
	| "of"
	| "network"
	| "federationId"
	| "charter"
	| "charterByHash"
	| "unconfirmed"
	| "holdsJobs"
	| "brokenLinks"
	| "beacons"
	| "offersOf"
>;

/** Opens the runner for single-organization jobs, which need no federation, and returns a view of both runners. */
export async function openOwnJobs(
	node: NodeContext,
	local: LocalParts,
	federatedJobs: () => Jobs | undefined,
): Promise<Part & { jobs: AllJobs }> {
	const own = await openJobs(node, local, ownScope(node));
	const jobs = new AllJobs(own, federatedJobs, local.data.formerJobs, local.store);
	node.later.jobs = jobs;
	return { jobs, stop: () => own.stop() };
}

export function ownScope({ self: { peer }, config }: NodeContext): JobScope {
	const charter = ownCharter(peer, config.organization.name);
	return {
		of: "organization",
		network: nobodyElse(peer),
		federationId: ownFederationId(peer),
		charter: () => charter,
		// Ignores the hash, which changes when the organization is renamed.
		charterByHash: () => charter,
	};
}

/** Returns the scope in which a node reads a federation's jobs without contacting its members. */
export function createOfflineScope(self: PeerId, chain: CharterChain): JobScope {
	return {
		of: "federation",
		network: nobodyElse(self),
		federationId: chain.federationId,
		charter: () => chain.head,
		charterByHash: (hash) => charterWithHash(chain, hash),
	};
}

export async function openJobs(node: NodeContext, local: LocalParts, scope: JobScope): Promise<Jobs> {
	const { config } = node;
	const { datasets, budgets, models, localStates, records, shelved, approvals } = local.data;
	const jobs = await Jobs.open({
		...scope,
		self: node.self,
		store: local.store,
		pool: local.pool,
		datasets,
		budgets,
		approvals,
		followUps: scope.of === "federation" ? local.data.fileApprovals : undefined,
		siteStates: localStates,
		startingModels: models.starting,
		evaluatedModels: models.evaluated,
		former: local.data.formerJobs,
		policy: config.policy,
		characteristics: config.organization.characteristics,
		limits: { ...config.jobs, messageBytes: jobPayloadBytes(config.network.limits) },
		timing: DEFAULT_TIMING,
		gatherMs: GATHER_MS,
		resultsDirectory: join(node.directory, RESULTS_FOLDER),
		records,
		shelved,
		// On a full disk, the node may have been unable to record its shutdown. That is no job's fault.
		startup: {
			isAfterCrash: local.entries.isAfterCrash && !node.space.wasFull,
			haltsJobs: node.haltsJobs === true,
		},
		log: node.log.child({ component: "jobs" }),
		nowMs: () => performance.now(),
		metrics: node.metrics,
		publish: (event) => {
			node.publish(event);
			if (event.type === "job.personal") local.trainers.jobs.finishOwn(`${event.job}`);
		},
		onRound: modelRecorder(node, local, scope),
		onFatal: node.fail,
	});
	local.trainers.followJobs(scope.of, (jobId) => jobs.findState(jobId));
	return jobs;
}

/** Returns a part that gives rounds in flight up to `jobs.drainSeconds` to finish before the node stops. */
export function roundDrainer(
	{ config, log }: NodeContext,
	jobs: AllJobs,
): Part & { isDraining: () => boolean } {
	const { drainSeconds } = config.jobs;
	let isDraining = false;
	return {
		isDraining: () => isDraining,
		async drain() {
			if (drainSeconds === 0) return;
			isDraining = true;
			log.info({ drainSeconds }, "draining");
			const unfinished = await jobs.drain(drainSeconds * 1000);
			if (unfinished.length > 0)
				log.warn(
					{ jobs: unfinished },
					"rounds did not end within jobs.drainSeconds; stopping without waiting for them",
				);
		},
		async stop() {},
	};
}

function modelRecorder(
	node: NodeContext,
	{ store, trainers, data: { datasets, models, localStates } }: LocalParts,
	scope: JobScope,
): JobsOptions["onRound"] {
	return async (
		job,
		{ round, commonMetrics, stateHash, modelHash, resultHash, isUncertified },
		epsilonSpent,
	) => {
		const { model, promise, personalizes } = traitsOf(job.spec);
		const spec = findModelSpec(model);
		if (spec === undefined) return;
		const isEvaluation = evaluatesFinalModel({ spec, round, metrics: commonMetrics });
		if (isEvaluation ? isUncertified : model?.isFinalOnly) return;

		const dataset = datasets.get(spec.data.set);
		const isMapped = dataset !== undefined && entriesOf(mappingOf(dataset) ?? {}).size > 0;
		const recorded = await models.record({
			jobId: job.jobId,
			name: spec.name,
			spec,
			round,
			stateHash: toHex(stateHash),
			modelHash,
			resultHash: toHex(resultHash),
			metrics: { ...commonMetrics },
			federation: scope.charter().federation,
			// Without a recorded spending, a model states its job's bound.
			...(promise === undefined || job.isRecipient ? {} : { epsilonSpent, delta: promise.delta }),
			participants: job.participants?.length ?? 0,
			stated: isMapped ? undefined : dataset?.stated,
			backend: "onnx",
			isUncertified,
		});
		if (!isEvaluation || model?.isFinalOnly || job.isRecipient)
			logModel(store.audit, recorded, spec.data.set);
		if (isUncertified) return;

		// The final evaluation round does not change the model, but it still needs the trainer.
		if (spec.model.kind === "trainer" && (isEvaluation || round + 1 >= protocolRounds(spec.training))) {
			const isReady = !personalizes || (await localStates.finished(job.jobId));
			const { evaluatedWeight } = commonMetrics;
			const last = { round, namedMetrics: namedMetricsIn(commonMetrics), evaluatedWeight };
			const earlier =
				isForApp({ model: spec.model }) && (await new RoundHistory(store, scope.of).of(job.jobId));
			const logged =
				keepsServerState(spec as JobSpec) && readLog(await store.blobs.get(recorded.parametersHash));
			const outcome = earlier ? { ...appOutcome(job.jobId, earlier, last, isEvaluation), ...logged } : {};
			trainers.jobs.finish(spec.model.name, job.jobId, () => models.parameters(job.jobId), isReady, outcome);
		}
		if (scope.of === "federation" && (isEvaluation || round + 1 >= spec.training.rounds))
			node.later.keyUses?.modelReleased(job.jobId);
	};
}
