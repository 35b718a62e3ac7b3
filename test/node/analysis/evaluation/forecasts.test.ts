import { mkdtemp, rm, symlink, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import { Forecasts } from "#node/analysis/evaluation/forecasts.ts";
import { performForecast } from "#node/analysis/evaluation/forecastTask.ts";
import type { CallContext } from "#node/api/call.ts";
import type { JobDetail } from "#node/api/jobs/jobs.ts";
import { checkedForecastText } from "#node/cli/jobs/forecastText.ts";
import { openStore } from "#node/store/index.ts";
import { checkAnyJob, resolveSpecification } from "#src/catalog/specification.ts";

const folder = await mkdtemp(join(tmpdir(), "althing-forecasts-"));
const store = await openStore({ directory: join(folder, "store"), key: new Uint8Array(32) });
const [publicFile, privateFile] = [join(folder, "public.csv"), join(folder, "private.csv")];
// Eight equal doses decide, but for one record in ten.
const records = Array.from(
	{ length: 1000 },
	(_, i) => `${`${i / 10},`.repeat(8)}${Number(i >= 500 !== (i % 10 === 0))}\n`,
);
await writeFile(publicFile, `a,b,c,d,e,f,g,h,y\n${records.join("")}`);
await writeFile(privateFile, "never read");

afterAll(async () => {
	await store.close();
	await rm(folder, { recursive: true });
});

const description = {
	name: "doses",
	label: { kind: "class", column: "y", classes: ["0", "1"] },
	features: { count: 8, bounds: [0, 100], scale: "symmetric" },
};
const spec = {
	name: "doses",
	technique: "federated_learning",
	data: { set: "doses", description },
	model: { kind: "logistic_regression" },
	training: { algorithm: "fedsgd", rounds: 4, serverLearningRate: 4, expectedBatch: 800 },
	privacy: { mechanism: "distributed_gaussian", epsilon: 8, delta: 1e-6, samplingRate: 1 },
};

const resolved = (written: object) => resolveSpecification(checkAnyJob(written));
const as = (role: string) => ({ caller: { role } }) as CallContext;

function finished(written: object, keys: object): JobDetail {
	const createdAt = new Date().toISOString();
	return {
		id: "aa",
		model: "aa",
		state: "completed",
		rounds: 4,
		createdAt,
		spec: resolved(written),
		...keys,
	} as never;
}

function trained(accuracy: number, round = 3): JobDetail {
	return finished(spec, { history: [{ round, accuracy, survivors: ["a", "b", "c"] }] });
}

/** Of a node that has completed these jobs, and cannot read a registered record. */
function forecasts(completed: JobDetail[] = [], run = performForecast): Forecasts {
	return new Forecasts({
		store,
		datasets: {
			forAdmission: () => undefined,
			get: () => undefined,
			list: async () => [{ name: "doses", path: privateFile } as never],
		},
		thread: { run },
		jobs: {
			training: async (request) => ({
				spec: resolved(request.spec),
				who: { participants: 3, corruption: 0, minimumSurvivors: 3 },
				notices: [],
			}),
			completed: async (isWanted) =>
				completed.filter((job) => isWanted(job.spec as never)).map(({ id }) => id),
			show: async ({ job }) => completed.find(({ id }) => id === job)!,
		},
	});
}

it("forecasts on public records, and holds the finished job against that", { tags: "slow" }, async () => {
	const before = trained(0.9);
	const { forecast } = await forecasts().make({ spec, standIn: publicFile }, as("admin"));
	expect(forecast).toMatchObject({
		basis: "public_records",
		value: expect.closeTo(0.89, 1),
		trainingRecords: 800,
	});
	const verdict = async (job: JobDetail) => (await forecasts().checked(job))?.outcome?.verdict;
	expect(await verdict(trained(forecast!.value))).toBe("held");
	expect(await verdict(trained(forecast!.band[0]! - 0.01))).toBe("undecided");
	expect(await verdict(trained(0.4))).toBe("missed");
	expect(await forecasts().checked(trained(0.5, 0))).toEqual(forecast);
	expect(await forecasts().checked(before)).toBeUndefined();
	expect(await forecasts().checked(finished({ ...spec, name: "other" }, {}))).toBeUndefined();

	const model = { kind: "trained", job: "aa", hash: "0".repeat(64) };
	const evaluation = finished(
		{
			name: "evaluation",
			technique: "query",
			data: spec.data,
			model,
			evaluation: { privacy: { epsilon: 1, delta: 1e-6 } },
		},
		{ id: "bb", answer: { measures: { accuracy: { value: 0.5, interval: [0.49, 0.51] } } } },
	);
	const text = checkedForecastText((await forecasts([evaluation]).checked(trained(0.9)))!, "aa");
	expect(text).toMatch(
		/50.0 % \(49.0 % to 51.0 %\), from evaluation bb\n.*below the forecast; outside the forecast band(?!,)/,
	);
});

it("goes by an earlier job, or by what the caller expects", { tags: "slow" }, async () => {
	const node = forecasts([trained(0.8)]);
	const { forecast: again } = await node.make({ spec }, as("data_scientist"));
	expect(again).toMatchObject({ basis: "earlier_job", value: expect.closeTo(0.8, 1) });
	const strict = { ...spec, privacy: { ...spec.privacy, epsilon: 0.1 } };
	const { forecast } = await node.make({ spec: strict, ceiling: 0.95, records: 20 }, as("data_scientist"));
	expect(forecast).toMatchObject({ basis: "ceiling", trainingRecords: 48 });
	expect(forecast!.value).toBeLessThan(0.85);
});

it("names no option to an approver, who has none", async () => {
	const why = async (isForApprover: boolean) =>
		(await forecasts([trained(0.5, 0)]).make({ spec }, as("admin"), { isForApprover })).noForecast;
	expect(await why(false)).toContain("--stand-in");
	expect(await why(true)).toMatch(/an accuracy on this dataset$/);
});

it("says why there is none", async () => {
	const why = async (node: Forecasts, keys: object, ceiling?: number) =>
		(await node.make({ spec: { ...spec, ...keys }, ceiling }, as("admin"))).noForecast;
	expect(await why(forecasts([trained(0.5, 0)]), {})).toContain("difficulty of the task is unknown");
	expect(await why(forecasts([trained(0.9)]), { model: { kind: "softmax_regression" } })).toContain(
		"difficulty of the task is unknown",
	);
	expect(await why(forecasts(), { model: { ...spec.model, start: "0".repeat(64) } })).toContain(
		"model.start",
	);
	const label = { ...description.label, classes: [..."0123456789"] };
	// One yes-no column cannot tell ten classes apart, whatever the noise.
	const features = { scale: "symmetric", columns: { a: { kind: "yes-no" } } };
	const hopeless = {
		data: { ...spec.data, description: { ...description, label, features } },
		model: { kind: "softmax_regression" },
	};
	expect(await why(forecasts(), hopeless, 0.99)).toContain("on any synthetic records");
	const slow = forecasts([], () => Promise.reject(new AlthingError("workers.timeout", "too long")));
	expect(await why(slow, {}, 0.9)).toContain("more than 100 s");
});

it("takes a stand-in from the operator alone, and no registered file", async () => {
	const standIn = join(folder, "link.csv");
	await symlink(privateFile, standIn);
	await expect(forecasts().make({ spec, standIn }, as("admin"))).rejects.toThrow("records of dataset doses");
	await expect(forecasts().make({ spec, standIn: publicFile }, as("data_scientist"))).rejects.toThrow(
		"admin role",
	);
});
