/** Turns a generated job into cases: "empty cohort against one unit" and "one extreme unit". */
import { PEERS } from "../../generated/generator/admission.ts";
import { type Mapping, MODEL } from "../../generated/generator/vocabulary.ts";
import { type Case, type CaseOptions, caseOf, type JobFile, merged } from "../cases/case.ts";
import type { Tables } from "../cases/tables.ts";
import type { Run } from "../harness/run.ts";
import type { PrivateJob } from "./jobs.ts";
import { addedUnit, drawUnit, markedCohort, replacedUnit, tableAt, withMarkedSpares } from "./units.ts";

interface Data {
	where?: string | undefined;
	at?: Record<string, { where?: string | undefined }>;
}

/** Deadlines that a loaded machine does not reach. */
const PATIENT = { aggregation: { phaseTimeoutMs: 60_000, contributionTimeoutMs: undefined } };

export function casesOf(job: PrivateJob): Case[] {
	const { dice, table: shape, traits, isAlone } = job;
	const isJoined = traits.alignment !== undefined;
	const members = isAlone ? 1 : job.members;
	const holders = [0, 1].filter((node) => node < members && traits.bringsRecords?.(PEERS[node]!) !== false);
	const changed = dice.pick(holders) ?? PEERS.findIndex((peer) => traits.bringsRecords?.(peer));

	// If the cohort is empty everywhere, a study refuses most analyses, and keys have no match.
	const hasCompany = dice.chance(0.5) || traits.comparesKeys === true || isJoined;
	const tables: Tables = async (node) =>
		node !== changed && hasCompany ? withMarkedSpares(tableAt(shape, node)) : tableAt(shape, node);
	const unit = drawUnit(dice, shape, job.file, traits.promise?.person !== undefined);
	const { where, at } = job.file.data as Data;
	const hasCohort = (where ?? at?.[PEERS[changed]!]?.where) !== undefined;
	const options: CaseOptions = {
		members,
		changed,
		isJoined,
		mayFail: true,
		steps: traits.promise?.coversOrganization ? 2 : 1,
		movesShares: sumsAllShares(job),
		pairs: async (table, split) =>
			isJoined ? replacedUnit(table, unit, hasCohort) : await addedUnit(table, split, unit),
		...(traits.evaluates && { only: /held-out/ }),
	};

	const caseWith = (name: string, cohort: Cohort): Case => {
		const file = adapted(job, changed, cohort);
		return { ...caseOf(name, tables, (run) => submit(run, file), options), file: () => file };
	};
	const extreme = caseWith("one extreme unit", (own, marked) => own && marked && `(${own}) or ${marked}`);
	// Below ten common records, a job over joined records ends before it reads any value.
	return isJoined ? [extreme] : [caseWith("empty cohort against one unit", (_, marked) => marked), extreme];
}

/** See `Case.movesShares`. */
function sumsAllShares({ file, traits, members }: PrivateJob): boolean {
	const isPartial = traits.selection !== undefined || traits.buffer?.(members) !== undefined;
	const isLimited = (file.data as Mapping).from !== undefined;
	return !isPartial && !isLimited && file.robustness === undefined;
}

/** Returns a `where` from the job's own, and from the condition that selects the marked rows. */
type Cohort = (own: string | undefined, marked: string | undefined) => string | undefined;

function adapted({ file, table }: PrivateJob, changed: number, cohort: Cohort): JobFile {
	const markedAt = (node: number) => markedCohort(tableAt(table, node));
	const data = structuredClone(file.data) as Data;
	data.where = cohort(data.where, markedAt(changed));
	for (const [peer, choices] of Object.entries(data.at ?? {}))
		choices.where = cohort(choices.where, markedAt(PEERS.indexOf(peer)));

	const privacy = file.privacy as Mapping | undefined;
	const changes = {
		...PATIENT,
		// The recorder cannot make a pass over streamed records sample the added one.
		...(table.isStreamed &&
			!table.hasPersons &&
			privacy?.samplingRate !== undefined && { privacy: { samplingRate: 1 } }),
	};
	return merged({ ...withoutDropout(file), data }, changes);
}

/** Masks are drawn by position in the batch, so an added unit would give the others different ones. */
function withoutDropout(file: Mapping): Mapping {
	const still = (_: string, value: Mapping | null) =>
		value?.kind === "dropout" ? { ...value, rate: 1e-12 } : value;
	return JSON.parse(JSON.stringify(file), still);
}

/** Runs the job with this federation's members, and with a model that it trains first if the job evaluates one. */
async function submit(run: Run, file: JobFile): Promise<void> {
	let text = run.nodes.reduce(
		(filled, { peer }, node) => filled.replaceAll(PEERS[node]!, peer),
		JSON.stringify(file),
	);

	if (text.includes(MODEL.job)) {
		const job = await run.jobFile(JSON.stringify(trainingFor(file)));
		const model = job === undefined ? undefined : await run.ask("model.show", { job });
		if (job === undefined || model === undefined) return;
		text = text.replaceAll(MODEL.job, job).replaceAll(MODEL.hash, model.hash);
	}
	await run.jobFile(text);
}

/** The training must be private too, or the model would differ between the datasets. */
function trainingFor({ data, evaluation }: JobFile): JobFile {
	const { unit } = (evaluation as { privacy: { unit?: string } }).privacy;
	return {
		data,
		model: { kind: "multilayer_perceptron", hidden: [2] },
		training: { algorithm: "fedsgd", rounds: 1 },
		privacy: { mechanism: "distributed_gaussian", epsilon: 4, delta: 1e-6, unit },
		...PATIENT,
	};
}
