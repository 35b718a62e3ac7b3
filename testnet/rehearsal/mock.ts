/** The testnet of `althing job rehearse`: one job on mock rows. */
import { AlthingError } from "../../crypto/error.ts";
import type { MockRun } from "../../node/cli/jobs/mockRun.ts";
import { registeredSchemaOf } from "../../src/data/derivation/effectiveSchema.ts";
import { problemsOf, runJob } from "../answers.ts";
import { mockRows } from "./mockRows.ts";
import type { Rehearsal } from "./rehearsal.ts";

export function mockRehearsal({ set, job, schema, members, rules, rows, conclude }: MockRun): Rehearsal {
	return {
		set,
		rules,
		sites: members.map((name, site) => ({
			name,
			schema: registeredSchemaOf(schema),
			table: mockRows(schema, rows, site),
		})),
		run: async (daemons, reporter, signal) => {
			const ends = await runJob(daemons, job, reporter, signal);
			const [problem] = problemsOf(daemons, ends);
			if (problem !== undefined)
				throw new AlthingError("testnet.job_ended", `The job did not complete on mock rows. ${problem}`);
			await conclude(daemons[0]!.client, ends[0]!);
			return true;
		},
	};
}
