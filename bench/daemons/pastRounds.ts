/**
 * Creates completed jobs with a long history: trains two rounds, then appends copies of a real round's
 * records.
 */

import { encodeCanonical, toHex } from "../../crypto/encoding/cbor.ts";
import type { Encodable } from "../../crypto/encoding/cborWriter.ts";
import type { RoundView } from "../../node/api/jobs/jobs.ts";
import type { RecordKind } from "../../node/api/restoreRules.ts";
import { JOB_ROUNDS } from "../../node/jobs/state/roundHistory.ts";
import type { Store } from "../../node/store/index.ts";
import { type SumValue, valueHash } from "../../protocols/aggregation/index.ts";
import { type RoundResult, resultHash } from "../../protocols/training/index.ts";
import { decodeWriteAhead, type TrainingWriteAhead } from "../../protocols/training/writeAhead.ts";
import type { Daemon } from "../../testnet/daemon.ts";
import { until } from "../../testnet/deadline.ts";
import type { Organization } from "../../testnet/organizations.ts";
import { builtDaemons } from "./builtDaemons.ts";
import { fleetJob, startFleet } from "./fleetOfJobs.ts";

/** The number of rounds that are actually trained: a template for all later rounds, and one before it. */
const ROUNDS = 2;
const TIMEOUT_MS = 600_000;

type Sum = Extract<TrainingWriteAhead, { kind: "sum" }>;

const TRAINING = "training/";

/** The records of a job's last round, and the decision that certified it. */
interface LastRound {
	readonly jobId: string;
	readonly result: RoundResult;
	readonly sums: readonly Sum[];
	readonly view: RoundView;
}

/** Makes the organizations found a federation and train these jobs to completion. */
export async function train(organizations: readonly Organization[], jobs: number): Promise<void> {
	const stopping = new AbortController();
	const daemons = await builtDaemons(organizations, (error) => stopping.abort(error));
	const [first] = daemons as [Daemon];
	const { signal } = stopping;
	const setting = { rounds: ROUNDS, running: jobs };
	const killNow = () => {
		for (const daemon of daemons) daemon.killNow();
	};
	process.once("exit", killNow);
	try {
		await startFleet(daemons, setting, signal);
		for (let number = 0; number < jobs; number++)
			await first.client.call("job.submit", { spec: { ...fleetJob(setting, number) } });
		const completed = async () => {
			const { jobs: known } = await first.client.call("job.list", {});
			return known.every(({ state }) => state === "completed") ? true : undefined;
		};
		await until(completed, { what: `${jobs} jobs to be trained`, timeoutMs: TIMEOUT_MS, signal });
	} finally {
		await Promise.all(daemons.map((daemon) => daemon.stop()));
		process.removeListener("exit", killNow);
	}
}

/**
 * Appends rounds to every completed job in the store, interleaved as if all jobs had run concurrently.
 * @param more returns additional records for each round, such as its charges
 */
export async function addRounds(
	store: Store,
	rounds: number,
	more: (jobId: string, round: number) => readonly (readonly [kind: string, body: Encodable])[],
): Promise<void> {
	const views = store.collection(JOB_ROUNDS);
	let last = await lastRounds(store);
	for (let added = 0; added < rounds; added++) {
		const next = last.map(roundAfter);
		await Promise.all(
			next.flatMap(({ jobId, result, sums, view }) => [
				...more(jobId, result.round).map(([kind, body]) =>
					store.journal.append(kind as RecordKind, encodeCanonical(body)),
				),
				...[{ kind: "computed" as const, content: result }, ...sums].map((promise) =>
					store.journal.append((TRAINING + jobId) as RecordKind, encodeCanonical(promise as never)),
				),
				views.put(`${jobId}/${String(view.round).padStart(7, "0")}`, view),
			]),
		);
		last = next;
	}
}

async function lastRounds(store: Store): Promise<LastRound[]> {
	const views = store.collection(JOB_ROUNDS).entries();
	const viewOf = new Map<string, RoundView>();
	for await (const [key, view] of views) viewOf.set(key.split("/")[0] as string, view);
	const promises = new Map<string, TrainingWriteAhead[]>();
	for await (const { kind, body } of store.journal.replay()) {
		if (!kind.startsWith(TRAINING)) continue;
		const jobId = kind.slice(TRAINING.length);
		promises.set(jobId, [...(promises.get(jobId) ?? []), decodeWriteAhead(body)]);
	}
	const completed = (await store.jobs.list()).filter(({ status }) => status === "completed");
	return completed.map(({ id: jobId }) => {
		const all = promises.get(jobId) ?? [];
		const result = all.findLast((promise) => promise.kind === "computed")?.content as RoundResult;
		// The decision after the last round has no sum, so the last round's own decision serves as the template.
		const sums = all.filter((promise) => promise.kind === "sum" && promise.round === result.round);
		const own = (sums as Sum[]).map((sum) => ({ ...sum, round: sum.round + 1 }));
		return { jobId, result, sums: own, view: viewOf.get(jobId) as RoundView };
	});
}

function roundAfter({ jobId, result: before, sums, view }: LastRound): LastRound {
	const result = { ...before, round: before.round + 1, previous: resultHash(before) };
	const from = resultHash(result);
	const renamed = new Map<string, Uint8Array>();
	for (const { record } of sums)
		for (const value of record.values) renamed.set(toHex(valueHash(value)), valueHash({ ...value, from }));
	return {
		jobId,
		result,
		sums: sums.map(({ round, record, ...sum }) => ({
			...sum,
			round: round + 1,
			record: {
				...record,
				values: record.values.map((value): SumValue => ({ ...value, from })),
				kept: record.kept.map((kept) => renamedIn(kept, renamed)),
			},
		})),
		view: { ...view, round: result.round },
	};
}

/** Returns the same statement for a different value. Its signatures are not verified again. */
function renamedIn<Kept extends Sum["record"]["kept"][number]>(
	kept: Kept,
	renamed: ReadonlyMap<string, Uint8Array>,
): Kept {
	const change = <S extends object>(statement: S): S =>
		"value" in statement
			? { ...statement, value: renamed.get(toHex(statement.value as Uint8Array)) ?? statement.value }
			: statement;
	if ("statement" in kept) return { ...kept, statement: change(kept.statement) };
	return { ...kept, certificate: { ...kept.certificate, statement: change(kept.certificate.statement) } };
}
