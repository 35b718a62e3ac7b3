/** The layers of the source tree, as ARCHITECTURE.md describes them. */

/**
 * The entries of a folder, lowest layer first. An entry imports from its own layer and from those below. Entries of one
 * layer must not form a cycle.
 */
export const LAYERS: Readonly<Record<string, readonly (readonly string[])[]>> = {
	".": [["crypto"], ["src"], ["protocols"], ["node"]],
	src: [
		[
			"yaml",
			"csv.ts",
			"json.ts",
			"resources.ts",
			"shell.ts",
			"uninterrupted.ts",
			"charts",
			"documents",
			"statistics",
			"privacy",
			"data",
			"learning",
			"audit",
		],
		["jobs"],
		["techniques"],
		["catalog"],
		["analysis", "compliance"],
	],
	node: [
		["api", "build.ts", "files.ts", "installation.ts", "version.ts"],
		[
			"store",
			"workers",
			"outbound",
			"network",
			"keystore",
			"config",
			"logging",
			"lifecycle",
			"machineDriver.ts",
			"postponedWork.ts",
		],
		["audit", "relay", "encoders"],
		["data", "budget", "federation", "threshold", "models", "trainers"],
		["jobs"],
		["analysis", "curves", "schedules"],
		["compliance", "disk", "integrations", "inbox", "approvals", "monitoring", "recovery"],
		["rpc", "training", "cli", "daemon", "backup", "index.ts"],
	],
};

/** The dashboard imports types from any layer, and code from these files only. */
export const SHARED_WITH_WEB: readonly string[] = [
	"node/api/eventTypes.ts",
	"node/api/roles.ts",
	"node/federation/reachable.ts",
	"node/federation/rules/terms.ts",
	"node/network/diagnosis/failureText.ts",
	"node/rpc/addDataset.ts",
	"node/rpc/eventStreamReader.ts",
	"src/audit/actor.ts",
	"src/audit/declarations/laws.ts",
	"src/audit/declarations/legalGrounds.ts",
	"src/audit/approvalBook.ts",
	"src/audit/memberNames.ts",
	"src/audit/statedDisclosure.ts",
	"src/charts/colors.ts",
	"src/charts/svgTree.ts",
	"src/compliance/actorText.ts",
	"src/compliance/registers/agreements.ts",
	"src/compliance/registers/deadlines.ts",
	"src/compliance/registers/wording.ts",
	"src/data/derivation/effectiveSchema.ts",
	"src/data/derivation/eventClass.ts",
	"src/data/sourceText.ts",
	"src/jobs/awaitedText.ts",
	"src/jobs/codeLines.ts",
	"src/jobs/results/reportFormats.ts",
	"src/jobs/results/bucketNames.ts",
	"src/jobs/results/presentation.ts",
	"node/api/jobs/uploadLimits.ts",
	"src/jobs/results/performance/figures.ts",
	"src/jobs/results/performance/notes.ts",
	"src/jobs/results/performance/shown.ts",
	"src/jobs/results/performance/tables.ts",
	"src/learning/formats/modelCost.ts",
	"src/learning/performance/rareOutcome.ts",
	"src/statistics/presentation/digits.ts",
	"src/jobs/progress.ts",
	"src/privacy/budget/unitText.ts",
	"src/techniques/evaluation/comparisonTable.ts",
	"src/techniques/study/formula/columns.ts",
	"src/techniques/study/formula/syntax.ts",
	"src/techniques/study/survival/cumulativeIncidence.ts",
	"src/techniques/training/evaluation/metricText.ts",
	"src/techniques/training/evaluation/qualityText.ts",
	"src/techniques/training/evaluation/smoothing.ts",
];
export const WEB_PACKAGES = /^(?:preact(?:\/hooks)?|@preact\/signals|uplot)$/;

export const NETWORK_PACKAGES =
	/^(?:node:(?:net|http|https|http2|tls|dgram|dns|child_process|cluster)(?:\/|$)|libp2p|@libp2p\/|@chainsafe\/libp2p)/;
export const DISK_PACKAGES = /^(?:node:fs(?:\/|$)|level$|classic-level|datastore-level)/;

/** The only folders below node/ that access the disk: data readers, and key lists that do not fit in memory. */
export const FOLDERS_WITH_DISK_ACCESS: readonly string[] = ["src/data/", "src/techniques/psi/lists/"];
