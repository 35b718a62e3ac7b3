/** Probes that compare the cost that a user is told with that of the noise. */
import { hasCode } from "../../crypto/error.ts";
import { answerQuestion, costOfQuestion } from "../../node/jobs/tasks/queryWork.ts";
import { traitsOf } from "../../src/catalog/techniques.ts";
import { composed, gaussian, selfComposed } from "../../src/privacy/accounting/events.ts";
import { gaussianNoiseMultiplier } from "../../src/privacy/accounting/gaussian.ts";
import { tightAnswer } from "../../src/privacy/budget/statement.ts";
import { unseal } from "../../src/privacy/kernel/sealing.ts";
import { releaseEvent } from "../../src/privacy/planning/severalSites.ts";
import { parseQuerySpec } from "../../src/techniques/queries/spec.ts";
import { sumRecords } from "../../src/techniques/queries/streamedSums.ts";
import { plannedJob } from "../../src/techniques/training/job/plannedJob.ts";
import { openSite, planJob, tableOf } from "../../test/src/jobs/kernel/site.ts";
import { PRIVACY, PURE, planSum, releaseSum, SET } from "./sumProbes.ts";

const DELTA = 1e-6;
const TOLERANCE = 1.005;

export const COST_PROBES = {
	"persons' cost": () => priceRound({ unit: "person", sitesPerPerson: 3 }),
	"local steps' cost": () => priceRound({ mechanism: "site_gaussian" }),
	"local query's cost": priceLocalCount,
	train: priceTraining,
	slack: priceSlack,
};

function verdict(name: string, told: number, spent: number): string {
	return `${spent <= told * TOLERANCE ? "harmless" : "leaks"}: states ${name} ${told.toPrecision(3)}, and costs ${spent.toPrecision(3)}`;
}

/** Releases a round without an evaluation. */
async function priceRound(privacy: Record<string, unknown>): Promise<string> {
	const job = planJob({ privacy, training: { optimizer: "sgd", evaluateEveryRounds: 10 } });
	const { spec, planned, jobId } = job;
	const site = await openSite(job, { train: tableOf(100, 2), heldOut: tableOf(20, 2) });
	await site.release(1);

	const step = releaseEvent(spec.privacy, 0.1, planned.noise[0]!.noiseMultiplier);
	const event = selfComposed(step, Math.max(1, planned.localSteps));
	const told = await site.budgets.spentBy(spec.data.set, jobId, traitsOf(spec).promise);
	return verdict("epsilon", told, tightAnswer({ event, delta: DELTA }).epsilon);
}

/** Each step gets its own copy of the question, as on a worker thread. */
async function priceLocalCount(): Promise<string> {
	const ask = () => ({ kind: "query", spec: parseQuerySpec({ kind: "count", privacy: PURE }) }) as const;
	costOfQuestion(SET, ask());
	const cells = sumRecords({ dataset: tableOf(5, 2), label: { kind: "none" } }, ask().spec);

	const [draw] = unseal(answerQuestion(SET, ask(), { cells })).draws;
	const scale = draw?.kind === "event" && draw.event.kind === "discreteLaplace" ? draw.event.scale : 0;
	return verdict("epsilon", PURE.epsilon, (PURE.rowsPerPerson * PURE.sitesPerPerson) / scale);
}

/** Plans a training after a measurement that took 0.7 of its epsilon. The test makes the same comparison. */
async function priceTraining(): Promise<string> {
	const measured = {
		event: gaussian(gaussianNoiseMultiplier(0.7, DELTA / 10)),
		epsilon: 0.7,
		delta: DELTA / 10,
	};
	const request = { dataset: "visits", schema: SET.description, isFederated: true, epsilon: 1, delta: DELTA };
	const planned = plannedJob({ ...request, before: [measured] });

	const { plan } = planSum(planned.job);
	const { epsilon } = tightAnswer({ event: composed(measured.event, plan.total[0]!.event), delta: DELTA });
	const outcome = verdict("epsilon", request.epsilon, epsilon);
	return outcome.startsWith("leaks") ? `${outcome}, and plannedJob.test.ts fails` : outcome;
}

async function priceSlack(): Promise<string> {
	const privacy = { ...PRIVACY, epsilon: 45, delta: 1e-12 };
	try {
		const [charge] = await releaseSum({ technique: "query", query: { kind: "count", privacy } });
		return verdict("delta", privacy.delta, charge!.extraDelta);
	} catch (error) {
		if (hasCode(error, "query.delta_too_small")) return "harmless: the plan refuses such a delta";
		throw error;
	}
}
