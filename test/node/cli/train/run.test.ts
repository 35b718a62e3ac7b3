import { expect, it } from "vitest";
import { AlthingError } from "#crypto/error.ts";
import type { Run } from "#node/training/run.ts";
import { check, isBySize } from "#node/training/train/earlyCheck.ts";
import type { DatasetSchema } from "#src/data/schema.ts";

it.each([
	{ person: "patient_id", stream: false, isRetried: false },
	{ person: "patient_id", stream: true, isRetried: true },
	{ person: undefined, stream: false, isRetried: true },
])(
	"retries for lack of memory only if no person's rows decide it: %o",
	async ({ person, stream, isRetried }) => {
		const call = () => Promise.reject(new AlthingError("policy.memory", "The job needs more memory."));
		const run = { client: { call }, options: {} } as unknown as Run;
		const refusal = await check(
			run,
			{ schema: { person } as DatasetSchema },
			{ dataset: "visits", spec: {}, stream },
		).catch((error: unknown) => error);
		expect(refusal).toMatchObject({ code: isRetried ? "policy.memory" : "data.needs_stream" });
		expect(isBySize(refusal)).toBe(isRetried);
	},
);
