/** Finds the fits of completed studies. They are read from the studies' certified answers, and nothing else is stored. */
import { AlthingError, hasCode } from "#crypto/error.ts";
import type { ResolvedSpecification } from "#src/catalog/specification.ts";
import type { StudyAnswer } from "#src/techniques/study/contract/answer.ts";
import { kindOf } from "#src/techniques/study/job/analyses.ts";
import { oneLine } from "#src/techniques/study/job/analysisText.ts";
import type { ResolvedStudyJob } from "#src/techniques/study/job/studyJob.ts";
import type { StudyFit } from "#src/techniques/study/models/fitModel.ts";
import { findObstacle, isModelResult } from "#src/techniques/study/models/listFits.ts";
import { splitAnalysis } from "../../api/jobs/fitNames.ts";
import type { JobDetail, JobSummary } from "../../api/jobs/jobs.ts";
import { SHORTEST_PREFIX } from "../recordedModels.ts";

export interface StudyFitsOptions {
	/** A restored node has a new peer id, but its earlier studies name the former one. */
	findMembership(jobId: string): Pick<FoundFit, "organization" | "federation">;
	readonly jobs: {
		list(): Promise<JobSummary[]>;
		show(params: { job: string }): Promise<JobDetail>;
		specOf(jobId: string): Promise<ResolvedSpecification | undefined>;
	};
}

export interface FoundFit extends StudyFit {
	/** The model's ID: the start of the job's, and the analysis's number, as in `0123456789ab-a2`. */
	readonly id: string;
	readonly detail: JobDetail;
	/** The name of the federation that ran the study. */
	readonly federation: string;
}

export class StudyFits {
	readonly #options: StudyFitsOptions;

	constructor(options: StudyFitsOptions) {
		this.#options = options;
	}

	/** Returns all studies, newest first. A node outside any federation has none. */
	async listStudies(): Promise<JobSummary[]> {
		const jobs = await this.#options.jobs.list().catch((error: unknown) => {
			if (hasCode(error, "federation.not_member")) return [];
			throw error;
		});
		return jobs.filter(({ technique }) => technique === "study");
	}

	/** Returns a completed study's fits, also those that cannot predict. */
	async listFits(jobId: string): Promise<FoundFit[]> {
		const { jobs, findMembership } = this.#options;
		const job = (await jobs.specOf(jobId)) as ResolvedStudyJob | undefined;
		// Showing an ended job reopens it, so studies without a fit are skipped first.
		if (!job?.analyses.some((spec) => kindOf(spec).model !== undefined)) return [];

		const detail = await jobs.show({ job: jobId });
		const members = detail.participants.map(({ peer }) => peer);
		const { analyses = [] } = (detail.answer ?? {}) as Partial<StudyAnswer>;
		return analyses.flatMap((result, index) => {
			const id = `${jobId.slice(0, 12)}-a${index + 1}`;
			return isModelResult(result)
				? [{ id, detail, job, index, result, members, ...findMembership(jobId) }]
				: [];
		});
	}

	/**
	 * Returns undefined if the name is not that of a study, and chooses no analysis.
	 * @param name a fit's ID, or a study's ID, prefix or name, optionally from `appendAnalysis`
	 * @throws AlthingError `model.not_found`, `model.several_fits`
	 */
	async find(name: string): Promise<FoundFit | undefined> {
		const { job, analysis } = splitAnalysis(name);
		const study = await this.#findStudy(job);
		if (study === undefined && analysis === undefined) return undefined;
		if (study === undefined)
			throw createNotFoundError(
				name,
				`"${job}" is not a study on this node, so it has no analyses. List models with \`althing model ls\`.`,
			);

		const short = study.id.slice(0, 12);
		if (study.state !== "completed")
			throw createNotFoundError(
				name,
				`Study ${short} has not completed here, so it has no model. \`althing job show ${short}\` shows its progress.`,
			);
		const fits = await this.listFits(study.id);
		if (fits.length === 0)
			throw createNotFoundError(
				name,
				`Study ${short} has no regression or Cox fit, so it has no model. \`althing job show ${short}\` shows its results and any refused analyses.`,
			);
		return chooseFit(fits, analysis, short);
	}

	async #findStudy(name: string): Promise<JobSummary | undefined> {
		const studies = await this.listStudies();
		const byId = name.length < SHORTEST_PREFIX ? [] : studies.filter(({ id }) => id.startsWith(name));
		if (byId.length > 1)
			throw createNotFoundError(name, `"${name}" matches ${byId.length} studies. Use a longer prefix.`);
		if (byId.length === 1) return byId[0];

		// Other members choose names, so a name that looks like an ID is ignored, and an ambiguous one is refused.
		const named = /^[0-9a-f]{4,}$/.test(name) ? [] : studies.filter((study) => study.name === name);
		if (named.length > 1)
			throw createNotFoundError(
				name,
				`${named.length} studies are named "${name}". Use an ID from \`althing job ls\`.`,
			);
		return named[0];
	}
}

function createNotFoundError(model: string, message: string): AlthingError {
	return new AlthingError("model.not_found", message, { model });
}

function chooseFit(fits: readonly FoundFit[], analysis: string | undefined, study: string): FoundFit {
	const findName = ({ job, index }: FoundFit) => job.analyses[index]!.name;
	const matches = fits.filter(
		(fit) => analysis === undefined || analysis === findName(fit) || analysis === String(fit.index + 1),
	);
	if (matches.length === 1) return matches[0]!;

	const lines = fits.map((fit) => {
		const parts = [
			fit.index + 1,
			findName(fit),
			oneLine(fit.result.formula),
			findObstacle(fit.result) && "(cannot predict)",
		];
		return `\n  ${parts.filter(Boolean).join("  ")}`;
	});
	const choices = `Choose one by its number or name, with --analysis:${lines.join("")}`;
	const facts = { job: fits[0]!.detail.id, analyses: fits.map(({ index }) => index + 1) };
	if (analysis === undefined)
		throw new AlthingError("model.several_fits", `Study ${study} has ${fits.length} fits. ${choices}`, facts);
	throw new AlthingError("model.not_found", `Study ${study} has no fit "${analysis}". ${choices}`, facts);
}
