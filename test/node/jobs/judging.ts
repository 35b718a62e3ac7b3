import { generateIdentitySeed, signingKeyFromSeed } from "#crypto/primitives/identity.ts";
import { judgeJob } from "#node/jobs/admission/acceptance.ts";
import type { JobPolicy } from "#node/jobs/admission/judgement.ts";
import type { Charter } from "#protocols/federation/index.ts";
import { rulesSchema } from "#protocols/federation/index.ts";
import { BudgetLedger } from "#src/privacy/budget/ledger.ts";
import { checkJobSpec, resolveJobSpec } from "#src/techniques/training/job/jobSpec.ts";
import { planJob } from "../../src/catalog/jobPlan.ts";

export const keys = Array.from({ length: 5 }, () => signingKeyFromSeed(generateIdentitySeed()));

export function charter(rules: object = {}, organizations: readonly { peer: string }[] = keys): Charter {
	return {
		format: "althing/charter/1",
		federation: "demo",
		version: 5,
		previous: new Uint8Array(32),
		members: organizations
			.map(({ peer }) => ({ peer, joinedVersion: 1, organization: "Org", declared: {}, addresses: [] }))
			.sort((a, b) => (a.peer < b.peer ? -1 : 1)),
		rules: rulesSchema.parse(rules),
		createdAt: new Date(0).toISOString(),
		changes: [],
	};
}

export const organizations = (count: number) =>
	Array.from({ length: count }, (_, i) => ({ peer: `peer-${i}` }));

const POLICY: JobPolicy = {
	maximumEpsilon: 8,
	maximumDelta: 1e-5,
	techniques: ["federated_learning"],
	dataSets: "all",
	maximumParameters: 1_000_000,
	maximumMemoryMiB: 256,
	exactResultsPerYear: 100,
	keysQueriedPerYear: 50_000,
	autoApproveJobs: true,
	exactDisclosures: "allow",
};

export function spec(
	overrides: { model?: object; privacy?: object; aggregation?: object; training?: object } = {},
) {
	return resolveJobSpec(
		checkJobSpec({
			name: "digits",
			technique: "federated_learning",
			data: { set: "digits-8x8" },
			model: { kind: "softmax_regression", ...overrides.model },
			training: { rounds: 5, expectedBatch: 500, ...overrides.training },
			privacy: {
				mechanism: "distributed_gaussian",
				epsilon: 4,
				delta: 1e-6,
				samplingRate: 0.3,
				...overrides.privacy,
			},
			aggregation: overrides.aggregation ?? {},
		}),
	);
}

export async function judge(
	overrides: {
		spec?: ReturnType<typeof spec>;
		rules?: object;
		/** The rules in force, if they were amended after the proposal. */
		amended?: object;
		/** The number of members, and their number now if the federation has grown since the proposal. */
		members?: readonly [number, number?];
		policy?: Partial<JobPolicy>;
		rows?: number | undefined;
		/** The number of records that the operator has stated for an app. */
		appRecords?: number;
		limit?: number;
		messageBytes?: number;
		classes?: string[];
		/** The registered schema, in place of that of the digits. */
		description?: ReturnType<typeof spec>["data"]["description"];
		submitter?: string;
		isFromAdmin?: boolean;
		exactResults?: number;
		/** Replaces the ledger that has an account for the digits. */
		ledger?: BudgetLedger;
	} = {},
) {
	const ledger = new BudgetLedger();
	ledger.prepareChange(
		{
			type: "open",
			account: "digits-8x8",
			kind: "dataset",
			epsilonLimit: overrides.limit ?? 10,
			deltaLimit: 1e-5,
			composition: "adaptive",
			children: "sequential",
		},
		{ at: new Date(0).toISOString(), by: "test" },
	);
	const [members = keys.length, grown = members] = overrides.members ?? [];
	const verdict = await judgeJob({
		spec: overrides.spec ?? spec(),
		charter: charter(overrides.rules, keys.slice(0, members)),
		currentCharter: charter(overrides.amended ?? overrides.rules, keys.slice(0, grown)),
		policy: { ...POLICY, ...overrides.policy },
		messageBytes: overrides.messageBytes ?? 2 ** 26,
		ledger: overrides.ledger ?? ledger,
		plan: async (spec, who) => planJob(spec, who),
		dataset: () => {
			const rows = "rows" in overrides ? overrides.rows : 300;
			const known = spec().data.description;
			const classes = overrides.classes ?? (known.label.kind === "class" ? known.label.classes : []);
			const description = overrides.description ?? {
				...known,
				label: { kind: "class" as const, column: "digit", classes },
			};
			if (rows === undefined) return undefined;
			const sizes = { trainingRows: rows, heldOutRows: rows / 4 };
			return { ...sizes, exactSizes: sizes, description, countAppRecords: () => overrides.appRecords };
		},
		jobId: "job-1",
		exactResults: () => overrides.exactResults ?? 0,
		submitter: overrides.submitter ?? "somebody else",
		isFromAdmin: overrides.isFromAdmin ?? false,
		at: "2026-01-02T03:04:05.000Z",
		self: "us",
	});
	return verdict.decision === "refuse" ? verdict : { decision: verdict.decision };
}
