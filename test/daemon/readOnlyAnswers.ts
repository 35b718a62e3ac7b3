/** Calls every read-only method of the admin RPC, and compares the answers from before and after a restore. */
import { isDeepStrictEqual } from "node:util";
import type { z } from "zod";
import { codeOf } from "../../crypto/error.ts";
import type { RpcClient } from "../../node/rpc/client.ts";
import { type MethodName, methods } from "../../node/rpc/methods/index.ts";

/** Every method ends in one of these two lists' words, so a new kind of method must be placed. */
const READS =
	"audit charter checkpoint checks clock curve doctor entries exhaustion expiries figures forecast leaves list log missed offers passes paths pending policy progress prove records report resources rounds rules schema show state status tree verify witnesses";
const ACTS_OR_COMPUTES =
	"abort add agreement amend applicability approve ask attest attribute charge check choices close confirm confirmClock continue cost create delegate draft evaluate expel expire export extend file free freeze grant import invite join keys leave limit link match open optimize order outline place plan predict preview profile propose proposeEvaluation proposeValidation publish recover refresh reject release remove renew request reshare resolve resume retrain retry review revoke rotate set start stop submit test transfer trial try unfreeze unpublish validate validateExternal withdraw";
const MISNAMED = ["privacy.audit", "processing.state"];

/** Matches the {@link differences} that `restore` prints under this name. */
export const ROUND_STATISTICS =
	/^job\.(show|rounds) .*\.(term|coordinator|cohort\.\d+|fast|bytesSent|bytesReceived|seconds|finishedAt):/;

/** The values to try for each parameter. A method is called without the optional ones that have none. */
export type Arguments = Readonly<Record<string, readonly unknown[]>>;

/** By method and parameters. */
export type Answers = Map<string, unknown>;

export async function readOnlyAnswers(
	client: Pick<RpcClient, "call">,
	given: Arguments,
	only = /./,
): Promise<Answers> {
	const answers: Answers = new Map();
	for (const { name, params } of methods.values()) {
		const word = name.split(".")[1]!;
		if (ACTS_OR_COMPUTES.split(" ").includes(word) || MISNAMED.includes(name) || !only.test(name)) continue;
		if (!READS.split(" ").includes(word)) throw new Error(`Say whether ${name} only reads.`);

		let calls: object[] = [{}];
		for (const [key, schema] of Object.entries((params as z.ZodObject).shape)) {
			const values =
				given[`${name} ${key}`] ??
				(schema.safeParse(undefined).success ? undefined : (given[key] ?? ["none"]));
			if (values) calls = calls.flatMap((call) => values.map((value) => ({ ...call, [key]: value })));
		}
		for (const call of calls) {
			const answer = client
				.call(name as MethodName, call as never)
				.catch((error) => ({ error: codeOf(error) }));
			answers.set(`${name} ${JSON.stringify(call)}`, decoded(await answer));
		}
	}
	return answers;
}

/** Turns a file into its lines, so that a difference shows which one changed. */
function decoded(answer: unknown): unknown {
	const { base64, ...rest } = answer as { base64?: string; jobs?: unknown[] };
	// A dataset lists its jobs' ids in no particular order.
	if (typeof rest.jobs?.[0] === "string") return { ...rest, jobs: rest.jobs.toSorted() };
	return base64 === undefined
		? answer
		: { ...rest, lines: Buffer.from(base64, "base64").toString().split("\n") };
}

/** Returns a line for each value that differs, such as `job.show .history.0.seconds: 1.2 -> 0`. */
export function differences(before: Answers, after: Answers): string[] {
	return [...before].flatMap(([call, answer]) =>
		differing(answer, after.get(call), `${call.split(" ")[0]} `),
	);
}

function differing(a: unknown, b: unknown, path: string): string[] {
	if (isDeepStrictEqual(a, b)) return [];
	// A start adds up the same charges in another order, and a rebuilt round adds up its mechanisms' shares.
	const tolerance = /^job\..*epsilonSpent$/.test(path) ? 1e-4 : 1e-12;
	if (typeof a === "number" && typeof b === "number" && Math.abs(a - b) < tolerance * Math.abs(a)) return [];
	if (typeof a !== "object" || typeof b !== "object" || a === null || b === null)
		return [`${path}: ${JSON.stringify(a)} -> ${JSON.stringify(b)}`];

	if (path.endsWith(".survivors") && isDeepStrictEqual(new Set(a as string[]), new Set(b as string[])))
		return [];

	const keys = new Set([...Object.keys(a), ...Object.keys(b)]);
	return [...keys].flatMap((key) => differing(a[key as never], b[key as never], `${path}.${key}`));
}
