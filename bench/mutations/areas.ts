/** The limits that the mutation benchmark changes, and the tests that must notice. */

export interface Area {
	/** Source files, each with a pattern that selects its limits among the mutated expressions; all by default. */
	readonly files: Readonly<Record<string, RegExp | undefined>>;
	/** Tests at the edge of each limit. They run first. */
	readonly edgeTests: readonly string[];
	/** The nearest other tests. */
	readonly otherTests: readonly string[];
}

const ALL = undefined;

export const AREAS: Readonly<Record<string, Area>> = {
	ledger: {
		files: {
			"src/privacy/budget/account.ts": ALL,
			"src/privacy/budget/balances.ts": /epsilon|own|place/i,
			"src/privacy/budget/changes.ts": /[<>]=? [01]$|spent|number/,
			"src/privacy/budget/excess.ts": ALL,
			"src/privacy/budget/ledger.ts": /Date/,
			"src/privacy/budget/statement.ts": /slack|left/,
			"src/privacy/budget/totals.ts": /place/,
		},
		edgeTests: ["test/limits/ledger.test.ts"],
		otherTests: ["test/src/privacy/budget/accounts.test.ts", "test/src/privacy/budget/ledger.test.ts"],
	},
	policy: {
		files: {
			"node/jobs/admission/acceptance.ts": ALL,
			"node/jobs/admission/charterFloor.ts": ALL,
			"node/jobs/admission/policyChecks.ts": ALL,
			"node/jobs/admission/resourceLimits.ts": ALL,
			"node/jobs/admission/proposalLimits.ts": ALL,
		},
		edgeTests: ["test/limits/policy.test.ts"],
		otherTests: [
			"test/node/jobs/admission/proposalLimits.test.ts",
			"test/node/jobs/admission/acceptance.test.ts",
		],
	},
	thresholds: {
		files: {
			"protocols/decision/electorate.ts": ALL,
			"src/techniques/mpc/committee.ts": /corruption/,
			"src/privacy/noiseShares.ts": /Survivors|MIN_/,
			"src/techniques/training/robustness/breakdown.ts": ALL,
			"src/techniques/training/selection/cohort.ts": ALL,
			"crypto/aggregation/limits.ts": /MIN_HONEST/,
		},
		edgeTests: ["test/limits/thresholds.test.ts"],
		otherTests: [
			"test/src/techniques/training/selection/cohort.test.ts",
			"test/protocols/decision/rules.test.ts",
		],
	},
	bounds: {
		files: {
			"node/data/publicSize.ts": /<=/,
			"protocols/wire.ts": ALL,
			"src/techniques/homomorphic/sums/plan.ts": /participants [<>]/,
			"src/techniques/mpc/technique.ts": /^rows/,
			"src/techniques/psi/alignment.ts": ALL,
			"src/techniques/psi/technique.ts": /most|maximum/,
			"src/techniques/queries/release.ts": /65_535|MAX_ANSWERS/,
			"src/techniques/queries/spec.ts": /MAX_/,
			"src/techniques/training/job/privacyChoice.ts": /ADAPTIVE|bands/,
			"src/techniques/training/release/reputationUpdate.ts": /participants/,
			"src/techniques/training/release/robustUpdate.ts": /participants|attackers|selected/,
		},
		edgeTests: ["test/limits/bounds.test.ts"],
		otherTests: ["test/src/catalog/specification.test.ts"],
	},
	"minimum-records": {
		files: Object.fromEntries(
			[
				"programs/regression/columnSums",
				"garbled/programs/secretShared",
				"programs/statistics/groupSums",
				"programs/survival/survivalCircuit",
			].map((program) => [`src/techniques/mpc/${program}.ts`, /^BigInt/]),
		),
		edgeTests: ["test/limits/minimumRecords.test.ts"],
		otherTests: [
			"test/src/techniques/mpc/programs/groups.test.ts",
			"test/src/techniques/mpc/programs/regression/correlation.test.ts",
		],
	},
};
