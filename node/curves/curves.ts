/** Puts this organization's own figures beside the federation's, for the roles that may read exact values. */
import type { ResolvedSpecification } from "../../src/catalog/specification.ts";
import { disclosureOf } from "../../src/catalog/techniques.ts";
import { mayDisclose } from "../../src/jobs/disclose.ts";
import { heldOutMetrics } from "../../src/techniques/training/evaluation/heldOutMetrics.ts";
import type { CallContext } from "../api/call.ts";
import { type CurveRound, type CurveService, type JobCurve, siteFigures } from "../api/jobs/curves.ts";
import type { JobService } from "../api/jobs/jobService.ts";
import type { JobDetail } from "../api/jobs/jobs.ts";
import { joinedScalars, MAX_TAG_BYTES, MAX_TAGS } from "./scalars.ts";
import { MAX_JOBS, MAX_ROUNDS, type SiteCurves, type SiteRound } from "./siteCurves.ts";

const OWN_FIGURES_WITHHELD =
	"This organization's own figures and scalars are left out, because they can reveal single records. An admin or a privacy officer can read them.";

export class Curves implements CurveService {
	readonly #jobs: Pick<JobService, "show">;
	readonly #site: Pick<SiteCurves, "read">;

	constructor(jobs: Pick<JobService, "show">, site: Pick<SiteCurves, "read">) {
		this.#jobs = jobs;
		this.#site = site;
	}

	async show({ job, first }: { job: string; first: number }, context: CallContext): Promise<JobCurve> {
		const detail = await this.#jobs.show({ job }, context);
		const { id, name } = detail;
		const hasTrainer = Object(detail.spec.model).kind === "trainer";
		if (!hasTrainer && !detail.localMetrics) {
			const notes = [
				"Metrics on this organization's own records are available only for a job with a custom trainer.",
			];
			return { job: id, name, rounds: curveRounds(detail, [], first), notes };
		}

		const statement = disclosureOf(detail.spec as unknown as ResolvedSpecification);
		if (!mayDisclose(statement, "local_metrics", context.caller.role)) {
			const released = detail.localMetrics ? [] : curveRounds(detail, [], first);
			return { job: id, name, rounds: released, ownFiguresWithheld: true, notes: [OWN_FIGURES_WITHHELD] };
		}

		const rounds = curveRounds(detail, await this.#site.read(id, first), first);
		return { job: id, name, rounds, notes: notesOn(detail, rounds) };
	}
}

/** Returns the rounds from `first` on that have any figure or scalar. */
function curveRounds(job: JobDetail, own: readonly SiteRound[], first: number): CurveRound[] {
	const { history, finalEvaluation, localMetrics } = job;
	const rounds = new Map<number, CurveRound>();
	const add = (round: number, fields: Omit<CurveRound, "round">) =>
		rounds.set(round, { ...rounds.get(round), round, ...fields });

	for (const view of [...history, ...(finalEvaluation ? [finalEvaluation] : [])]) {
		const metrics = heldOutMetrics.parse(view);
		if (Object.keys(metrics).length === 0) continue;
		// Gossip has no sum, so its rounds have this organization's figures.
		add(view.round, localMetrics ? { site: siteFigures.parse(metrics) } : { federation: metrics });
	}

	const lastRound = finalEvaluation?.round ?? job.round;
	for (const [round, parts] of Map.groupBy(own, (one) => one.round ?? lastRound)) {
		const site = parts[0]!.figures;
		const { series, dropped } = joinedScalars(parts.map(({ scalars }) => scalars));
		if (site !== undefined) add(round, { site });
		if (series.length > 0) add(round, { scalars: series });
		if (dropped > 0) add(round, { droppedScalars: dropped });
	}

	if (job.state === "completed" && rounds.has(lastRound)) add(lastRound, { isFinal: true });
	return [...rounds.values()].filter(({ round }) => round >= first).sort((a, b) => a.round - b.round);
}

function notesOn(job: JobDetail, rounds: readonly CurveRound[]): string[] {
	const dropped = rounds.reduce((sum, { droppedScalars = 0 }) => sum + droppedScalars, 0);
	const lacksOwn = rounds.some(({ federation, site }) => federation !== undefined && site === undefined);
	return [
		lacksOwn &&
			`A round lacks this organization's figures if its trainer evaluated no records in it, or after an erasure or a restore. The node keeps the last ${MAX_ROUNDS} rounds of its last ${MAX_JOBS} jobs.`,
		job.spec.personalization !== undefined &&
			"`althing model show` has the figures of this organization's personal model.",
		dropped > 0 &&
			`${dropped} logged ${dropped === 1 ? "value was" : "values were"} dropped. A scalar is one number, with a whole step and a tag of 1 to ${MAX_TAG_BYTES} bytes, and a round has at most ${MAX_TAGS} tags.`,
	].filter((note) => typeof note === "string");
}
