/** Finds what holds up a running node's work, for `althing status` and `althing doctor`. */
import { AlthingError } from "#crypto/error.ts";
import { awaitedText } from "#src/jobs/awaitedText.ts";
import type { DoctorReport } from "../../api/operations/node.ts";
import type { RpcClient } from "../../rpc/client.ts";
import { shortId } from "../common/text.ts";

type Check = DoctorReport["checks"][number];

export const WAITING_JOB = "waiting job";
const MAX_EXPLAINED_JOBS = 5;

/** Warns of jobs that have started and cannot advance, and of restored members that need this node's approval. */
export async function checkWaits(node: RpcClient): Promise<Check[]> {
	const found = await Promise.all([
		checkJobs(node).catch(omitRefused),
		checkReturns(node).catch(omitRefused),
	]);
	return found.flat();
}

/** Returns the same warnings as sentences, after one that names the members that are not connected. */
export async function describeWaits(node: RpcClient): Promise<string[]> {
	const [absences, waits] = await Promise.all([describeAbsences(node).catch(omitRefused), checkWaits(node)]);
	return [...absences, ...waits.map(({ detail, remedy = "" }) => `${detail} ${remedy}`.trim())];
}

/** The node may have no federation, or deny these calls to the caller's role. */
function omitRefused(error: unknown): never[] {
	if (error instanceof AlthingError) return [];
	throw error;
}

async function checkJobs(node: RpcClient): Promise<Check[]> {
	const { jobs } = await node.call("job.list", { endedLimit: 0 });
	const waiting = jobs.filter(({ state }) => state === "waiting");
	const details: string[] = [];
	for (const { id, name } of waiting.slice(0, MAX_EXPLAINED_JOBS)) {
		const { now } = await node.call("job.status", { job: id });
		if (now !== undefined) details.push(`The job ${name} (${shortId(id)}) is held up. ${now.message}`);
	}
	if (waiting.length > MAX_EXPLAINED_JOBS)
		details.push(`In all, ${waiting.length} jobs are waiting. \`althing job ls\` lists them.`);
	return details.map((detail) => ({ name: WAITING_JOB, state: "warning", detail }));
}

async function checkReturns(node: RpcClient): Promise<Check[]> {
	const { pending, members } = await node.call("federation.show", {});
	const self = members.find((member) => member.self)?.peer ?? "";
	return pending.flatMap(({ replaces, approvals, rejections }): Check[] => {
		const replaced = members.find(({ peer }) => peer === replaces);
		if (replaced === undefined || approvals.includes(self) || rejections.includes(self)) return [];
		const detail = `A node that was restored from a backup is asking to rejoin as ${replaced.organization}.`;
		const remedy = "Review its request with `althing federation pending`.";
		return [{ name: "restored member", state: "warning", detail, remedy }];
	});
}

async function describeAbsences(node: RpcClient): Promise<string[]> {
	const { members, standing } = await node.call("federation.show", {});
	const names = members.flatMap(({ organization, connected, self }) =>
		connected || self ? [] : organization,
	);
	if (standing !== "member" || names.length === 0) return [];
	return [`This node is not connected to ${awaitedText(names)}. \`althing peers\` shows why.`];
}
