/** Runs a job with a `program`: by secret sharing, as a garbled circuit, or as encrypted sums. */
import { encryptingHost } from "#src/techniques/homomorphic/host.ts";
import { partyHost, resultOf } from "#src/techniques/mpc/plan.ts";
import { sizedJob } from "#src/techniques/mpc/recordCaps.ts";
import type { ResolvedMpcJob } from "#src/techniques/mpc/specification.ts";
import type { MpcPlan } from "#src/techniques/mpc/stagePlan.ts";
import { mpcWorkerTasks } from "#src/techniques/mpc/workerTasks.ts";
import { heldBy, offered, type Table } from "../tables.ts";
import { agreedJob, EXACT } from "./agreedJob.ts";
import { compute } from "./computation.ts";

const SHARING = { technique: "secure_mpc", protocol: "secret_sharing" };
const GARBLING = { technique: "secure_mpc", protocol: "garbled_circuits" };
const PROTOCOLS = {
	"secret sharing": { keys: SHARING, parties: 3 },
	"secret sharing, two parties": { keys: SHARING, parties: 2 },
	"garbled circuits": { keys: GARBLING, parties: 3 },
	"garbled circuits, two parties": { keys: GARBLING, parties: 2 },
	"encrypted sums": { keys: { technique: "homomorphic_encryption" }, parties: 3 },
} as const;

export type ProgramProtocol = keyof typeof PROTOCOLS;

/**
 * @param table pooled further where the protocol has fewer parties than the table has organizations
 * @returns the job's answer, in which the organizations are named "0", "1" and "2"
 * @throws AlthingError where the job is refused
 */
export async function runProgram<Answer extends object>(
	protocol: ProgramProtocol,
	table: Table,
	program: object,
	privacy: object = EXACT,
): Promise<Answer> {
	const { keys, parties } = PROTOCOLS[protocol];
	const { description, parts } = table.parts.length > parties ? heldBy(parties, table) : table;
	const datasets = parts.map((part) => offered(part, description));
	const { spec, plan } = agreedJob<ResolvedMpcJob, MpcPlan>({ ...keys, program, privacy }, datasets);
	const hosts = parts.map((_, party) => {
		const setting = {
			spec: sizedJob(spec, plan),
			parties,
			participants: parties,
			party,
			threshold: plan.threshold,
		};
		return spec.technique === "secure_mpc" ? partyHost(setting) : encryptingHost(setting);
	});
	const learned = await compute(await Promise.all(hosts), 1, async (place, stage, inputs) => {
		const job = { spec, plan, description, records: { kind: "whole", dataset: parts[place] } };
		return (await mpcWorkerTasks.contribute(job as never, { stage, inputs })).result;
	});
	return resultOf(spec, plan, [...parts.keys()].map(String), learned, parts[0]!.columns) as Answer;
}
