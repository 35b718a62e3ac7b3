/** The parts of the test suite: what `npm test` runs, and the shards that hold the rest. All paths are globs. */

/** What `.ci/install` can install, with the minutes that it takes. */
export const INSTALL_MINUTES = {
	venv: 0.2,
	python: 2,
	r: 0.7,
	chromium: 0.7,
	monitoring: 0.5,
	mlflow: 0.5,
	namespaces: 0.3,
	bubblewrap: 0.1,
	spin: 0.3,
	ray: 0.3,
	slurm: 0.3,
	flower: 0.3,
	oldflower: 0.3,
	flare: 0.3,
	tensorboard: 0.1,
	rclone: 0.3,
	containers: 1.2,
	nfpm: 2.5,
	grype: 0.3,
	ansible: 0.4,
	actionlint: 0.4,
} as const;

export type Need = keyof typeof INSTALL_MINUTES;

export interface Shard {
	readonly name: string;
	/** Its estimated duration on two idle cores. `npm run test:all` prints the real one. */
	readonly minutes: number;
	/** Its files below test/, without `.test.ts`. A file belongs to the first shard that matches. */
	readonly tests: readonly string[];
	/** The folders and files whose change makes CI run it, besides its tests. */
	readonly sources: readonly string[];
	readonly needs?: readonly Need[];
	/** An npm script that runs after its tests. */
	readonly script?: string;
}

/** What `npm test` runs: {@link ALWAYS} without the files in longTests.ts. */
export const CORE = { name: "core", minutes: 2.5 } as const;

/** The rest of {@link ALWAYS}, without the supplement. */
export const EXTENDED = { name: "extended", minutes: 5.5 } as const;

/** Whole nodes and commands in the simulator. CI runs it on every submission, after `extended`. */
export const SIMULATED = { name: "simulated", minutes: 19 } as const;

/** The first shard that CI runs after those. Its files are listed in longTests.ts. */
export const SUPPLEMENT: Shard = { name: "supplement", minutes: 1.5, tests: [], sources: [] };

/** What CI runs on every submission, except for the supplement on a slow machine. It needs no program but Node.js. */
export const ALWAYS = {
	/** Files that run whole. Every test of a budget, erasure or admission guard is here, or is tagged `core` or `extended`. */
	tests: [
		"journeys/**",
		"generated/!(sweep)",
		"daemon/replayDefaults",
		// Budgets, erasure and admission.
		"limits/**",
		"src/privacy/budget/**",
		"src/techniques/training/evaluation/evaluationBudget",
		"node/cli/train/{registered,trainingJob}",
		"node/{budget,compliance,backup,inbox,recovery,schedules}/**",
		"node/analysis/{privacy/**,queries/**,trainAccounts}",
		"node/data/{deliveries/*,measuring/measuring,offers,overlap/*,sameTable}",
		"node/{federation/largeFederation,federation/namedBudgets,network/versions}",
		"node/{approvals,training/joint}/*",
		"node/training/proposal",
		"node/jobs/{admission/*,containment/*,machineDriver}",
		"node/workers/ending",
		"node/jobs/runs/{cohortRefunds,repeatedCharges,queriedKeys,trainingWork,treeSettlement,unsentUpdates}",
		// Those that alone notice a reverted fix.
		"node/{encoders/externalWeights,network/memberAddresses}",
		"node/{lifecycle/startup,network/socketListener,data/s3/transfers,data/passes/threadPool}",
		// Those that bench/mutations relies on.
		"protocols/decision/rules",
		"src/catalog/specification",
		"src/techniques/mpc/programs/{groups,regression/correlation}",
		"src/techniques/training/selection/cohort",
	],
	/** Files of unit tests, of which those run that are not tagged `slow`. */
	unitTests: [
		"{adversary,crypto,protocols,scripts,src,web}/**",
		"node/{api,audit,config,curves,jobs,keystore,logging,monitoring,rpc,store}/**",
		"node/data/files/header",
		"node/trainers/{entry,startQueue,statedModels,traceback,trialWithoutRecords}",
		"node/cli/{common/*,**/*Arguments,**/*Text}",
		"released/surface",
		"replay/harness",
	],
} as const;

export const SHARDS: readonly Shard[] = [
	SUPPLEMENT,
	{
		name: "python",
		minutes: 8,
		tests: ["daemon/{clinical/*,notebooks,python,textAndImages}", "node/data/{cluster/driver,statistics/*}"],
		sources: [
			"sdk/python",
			"examples",
			"node/cli/jobs",
			"node/data/{files/statistics,redcap}",
			"node/models",
			"node/encoders",
			"src/audit",
			"src/learning/formats",
		],
		needs: ["python"],
	},
	{
		name: "trainers",
		minutes: 8,
		tests: [
			"daemon/trainer{Bundles,Modes,Restart,Starts}",
			"daemon/ownLoop/trainingRuns",
			"node/trainers/**",
			"replay/trainers",
		],
		sources: [
			"sdk/python",
			"node/trainers",
			"src/techniques/training/{local,ownLoop}",
			"test/replay/trainers",
		],
		needs: ["python", "namespaces", "flower", "bubblewrap"],
	},
	{
		name: "lora",
		minutes: 8,
		tests: ["daemon/examples/languageModel"],
		sources: [
			"examples/notes-lora",
			"sdk/python/src/althing_node/{torch,transformers.py}",
			"src/learning/formats/peftAdapter.ts",
		],
		needs: ["python"],
	},
	{
		name: "monai",
		minutes: 4,
		tests: ["daemon/examples/{oneNode,volumes}"],
		sources: [
			"examples/volumes-monai",
			"sdk/python/src/althing_node/torch",
			"node/trainers",
			"test/daemon/examples",
		],
		needs: ["python", "bubblewrap"],
	},
	{
		name: "strategies",
		minutes: 5,
		tests: ["daemon/flower/strategies"],
		sources: [
			"sdk/python/src/althing_node/{flower,dry_run.py,server_memory.py}",
			"src/techniques/training/ownLoop",
			"test/daemon/flower",
		],
		needs: ["python", "namespaces", "flower", "oldflower"],
	},
	{
		name: "frameworks",
		minutes: 8,
		tests: ["daemon/{curves,flower,ownLoop}/**"],
		sources: [
			"sdk/python/src/althing_node/{flower,apps.py,scalars.py,tensorboard*}",
			"examples/flower-*",
			"node/curves",
			"src/techniques/training/ownLoop",
		],
		needs: ["python", "namespaces", "flower", "oldflower", "tensorboard", "bubblewrap"],
	},
	{
		name: "flare",
		minutes: 9,
		tests: ["daemon/flare/**"],
		sources: [
			"sdk/python/src/althing_node/{flare,apps.py,dry_run.py,server_memory.py}",
			"examples/flare-*",
			"src/techniques/training/ownLoop",
		],
		needs: ["python", "namespaces", "flare", "bubblewrap"],
	},
	{
		name: "projects",
		minutes: 2.5,
		tests: ["daemon/projects/**"],
		sources: [
			"testnet/{launch.ts,trainer}",
			"node/trainers/app*",
			"sdk/python/src/althing_node/{flare,flower,app_process.py}",
		],
		needs: ["python", "namespaces", "flower"],
	},
	{
		name: "r",
		minutes: 3.5,
		tests: ["daemon/r"],
		sources: ["sdk/r", "node/cli/jobs", "src/techniques/study/regression"],
		needs: ["r"],
	},
	{
		name: "cluster",
		minutes: 8,
		tests: ["daemon/{ray,realS3,trainerRanks}"],
		sources: ["node/data/{cluster,passes,s3}", "sdk/python", "testnet/ray"],
		needs: ["python", "namespaces", "ray", "rclone"],
	},
	{
		name: "slurm",
		minutes: 6,
		tests: ["daemon/slurm/*"],
		sources: ["configs/slurm", "node/trainers", "sdk/python/src/althing_node/{remote.py,trainer.py,torch}"],
		needs: ["python", "namespaces", "slurm", "flower"],
	},
	{
		name: "browser",
		minutes: 6,
		tests: ["daemon/dashboard/{admin,useModel}"],
		sources: ["web/pages/{datasets,models,newJob}", "node/analysis/uploads"],
		needs: ["chromium"],
	},
	{
		name: "dashboard",
		minutes: 7,
		tests: ["daemon/{dashboard/*,disclosure}", "web/**"],
		sources: ["web", "node/rpc/dashboard", "src/charts"],
		needs: ["chromium"],
	},
	{
		name: "package",
		minutes: 8,
		tests: ["daemon/{integrations/helm,sampleTechnique,setup/ansible}", "scripts/**"],
		sources: [
			".ci",
			".github",
			"bin",
			"configs/{Dockerfile*,althing*,helm}",
			"docs/how-to/{containers,deploy,install}.md",
			"node/cli/setup",
			"scripts/{build.ts,bundle.ts,containers,distribution,libwebp,package,readstat}",
			"package*.json",
			"sdk/python/pyproject.toml",
		],
		needs: ["containers", "nfpm", "grype", "actionlint", "ansible"],
		script: "try:package",
	},
	{
		name: "integrations",
		minutes: 2,
		tests: ["daemon/integrations/**", "node/{integrations,monitoring}/**"],
		sources: ["node/{integrations,monitoring}", "configs/{mlflow,monitoring}"],
		needs: ["python", "monitoring", "mlflow"],
	},
	{
		name: "network",
		minutes: 6,
		tests: ["daemon/firewall/*", "node/{network,outbound,relay}/**"],
		sources: [
			"node/{federation/dialBack.ts,monitoring/reach,network,outbound,relay}",
			"test/daemon/routedNetwork.ts",
		],
		needs: ["namespaces"],
	},
	{
		name: "readme",
		minutes: 6,
		tests: ["daemon/tutorials/readme"],
		sources: ["README.md", "examples/letters-pytorch", "testnet"],
		needs: ["python"],
	},
	{
		name: "tutorials",
		minutes: 6,
		tests: ["daemon/tutorials/*", "testnet/**"],
		sources: ["docs/tutorials", "testnet", "configs/jobs"],
		needs: ["python"],
	},
	{
		name: "remedies",
		minutes: 7,
		tests: ["{daemon,external}/remedies/*"],
		sources: ["node/{cli,config,trainers}", "testnet"],
		needs: ["python", "bubblewrap"],
	},
	{
		name: "exports",
		minutes: 3,
		tests: ["external/*", "daemon/trainFromSdks"],
		sources: ["sdk", "node/models", "src/learning/formats"],
		needs: ["python", "r"],
	},
	{
		name: "compatibility",
		minutes: 9.6,
		tests: ["released/**", "daemon/{differentBuilds,versions}"],
		sources: ["node/{api,config,store}", "protocols/{version,wire}.ts", "test/released"],
	},
	{
		name: "audits",
		minutes: 6.3,
		tests: ["{adversary,conformance}/**"],
		sources: ["protocols", "src/{privacy,techniques}", "test/{adversary,conformance,generated}"],
		script: "mistakes",
	},
	{
		name: "replay",
		minutes: 4.5,
		tests: ["replay/**", "daemon/replay{Audit,Generated}"],
		sources: ["protocols", "src/{privacy,techniques}", "test/{generated,replay}"],
	},
	{
		name: "model",
		minutes: 3,
		tests: ["model/**"],
		sources: [
			"protocols/{aggregation,decision,training}",
			"node/{budget,jobs/runs/training,jobs/tasks/roundCharges.ts,jobs/tasks/roundCosts.ts,machineDriver.ts}",
			"src/privacy/budget",
			"test/{adversary,model}",
			"testnet/simulate",
		],
		needs: ["spin"],
	},
	{ name: "generated", minutes: 4, tests: ["generated/**"], sources: ["src", "node/jobs", "test/generated"] },
	{
		name: "simulator",
		minutes: 7,
		tests: ["simulator/**"],
		sources: ["node/{daemon,federation,jobs,store,trainers}", "test/simulator", "testnet/simulate"],
	},
	{
		name: "training",
		minutes: 8,
		tests: ["node/{analysis,models}/**"],
		sources: [
			"node/{analysis,cli/train,models,schedules,training}",
			"protocols/{gossip,training}",
			"src/techniques/training",
		],
	},
	{
		name: "jobs",
		minutes: 5,
		tests: ["daemon/crashes", "node/{jobs,workers}/**"],
		sources: [
			"node/{budget,daemon,jobs,workers,machineDriver.ts}",
			"protocols/{agreement,training}",
			"src/jobs",
		],
	},
	{
		name: "data",
		minutes: 5,
		tests: ["daemon/streamedTable", "{node,src}/data/**"],
		sources: ["{node,src}/data", "src/csv.ts"],
	},
	{
		name: "federation",
		minutes: 5,
		tests: ["daemon/connections", "node/{audit,federation,threshold}/**"],
		sources: ["{node,protocols}/{audit,federation,recovery,threshold}", "node/backup"],
	},
	{
		name: "accidents",
		minutes: 5,
		tests: ["daemon/accidents/*"],
		sources: [
			"node/{federation/links,jobs/runs/training,machineDriver.ts,network}",
			"protocols/{aggregation/fast,aggregation/sum,training}",
			"test/daemon/{fleet,routedNetwork}.ts",
		],
		needs: ["namespaces"],
	},
	{ name: "operations", minutes: 6, tests: ["{daemon,node}/**"], sources: ["node"] },
	{ name: "protocols", minutes: 4, tests: ["{crypto,protocols}/**"], sources: ["crypto", "protocols"] },
	{ name: "techniques", minutes: 7, tests: ["src/**"], sources: ["crypto", "src"] },
	{ name: "benchmarks", minutes: 2, tests: ["bench/**"], sources: ["bench"], needs: ["namespaces"] },
];

/** The name of each part, which is also the tag that moves a test there. */
export const PART_NAMES = [CORE.name, EXTENDED.name, SIMULATED.name, ...SHARDS.map(({ name }) => name)];
