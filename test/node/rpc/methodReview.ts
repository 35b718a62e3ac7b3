/**
 * The most that each method reveals about this organization's records to each role that may call it, in its result, its
 * errors, or the difference between two calls. docs/explanation/roles.md states the rule that this table must satisfy.
 *
 * | Level | The caller learns |
 * |---|---|
 * | `public` | Nothing that depends on records, apart from public sizes and what the operator declared |
 * | `released` | Also results that a charge or a job's disclosure statement covers |
 * | `exact` | Also counts, statistics or flags without noise, which can describe a single record |
 * | `contents` | Also the text of cells, or the lines that hold them |
 */
import type { Role } from "#node/api/common.ts";
import { roles } from "#node/api/roles.ts";

type Level = "public" | "released" | "exact" | "contents";

interface Review {
	/** Names, separated by white space. */
	readonly methods: string;
	readonly reveals: { readonly [One in Role]?: Level };
}

const METHOD_REVIEWS: readonly Review[] = [
	// Membership, keys, tokens, limits and declarations. None of these reads a record.
	{
		methods: `node.stop federation.create federation.invite federation.join federation.amend federation.leave
			federation.expel keys.reshare data.paths data.remove trainer.add trainer.remove model.import mlflow.test token.create
			token.rotate token.revoke trainer.grant trainer.revoke session.revoke train.check train.charge peer.test`,
		reveals: { admin: "public" },
	},
	{
		methods: `federation.confirm federation.approve federation.reject keys.refresh keys.recover keys.approve
			data.publish data.unpublish trainer.approve trainer.reject opening.approve opening.reject approval.choices
			budget.set budget.open budget.place budget.delegate budget.transfer budget.freeze budget.unfreeze budget.expire
			budget.renew budget.limit budget.state budget.confirmClock budget.attribute compliance.attest
			compliance.withdraw compliance.profile compliance.applicability compliance.agreement compliance.review
			processing.state request.open request.extend request.close erasure.order alert.resolve alert.test alert.retry`,
		reveals: { admin: "public", privacy_officer: "public" },
	},
	// The names and sizes of files.
	{ methods: "file.list", reveals: { admin: "exact" } },
	{ methods: "token.list session.list", reveals: { admin: "public", auditor: "public" } },
	{
		methods: "opening.request opening.withdraw train.plan schedule.add",
		reveals: { admin: "public", data_scientist: "public" },
	},
	{
		methods: "schedule.remove",
		reveals: { admin: "public", privacy_officer: "public", data_scientist: "public" },
	},
	{
		methods: `node.resources node.expiries advisory.list federation.pending opening.log approval.list approval.show
			budget.missed budget.audit request.list erasure.show alert.list`,
		reveals: { admin: "public", privacy_officer: "public", auditor: "public" },
	},
	{
		methods: `node.status peer.list federation.show federation.charter federation.rules federation.preview keys.show
			data.offers data.schema schedule.list schedule.show mlflow.status opening.list budget.show budget.tree budget.clock
			privacy.plan privacy.cost privacy.forecast privacy.exhaustion privacy.optimize processing.show erasure.list
			dashboard.link`,
		reveals: { admin: "public", privacy_officer: "public", data_scientist: "public", auditor: "public" },
	},

	// The audit log and what is computed from it. A job's course, such as a hold, is in its disclosure statement.
	{
		methods: `audit.entries audit.show audit.checkpoint audit.policy audit.witnesses audit.export audit.leaves
			audit.prove audit.verify audit.checks compliance.status compliance.report compliance.records`,
		reveals: { admin: "released", privacy_officer: "released", auditor: "released" },
	},

	// Jobs and queries, and their results.
	{
		methods:
			"job.check job.plan job.resume model.proposeEvaluation model.proposeValidation query.ask query.release tuning.start tuning.show",
		reveals: { admin: "released", data_scientist: "released" },
	},
	{
		methods: "job.reject job.continue inbox.forecast approval.grant approval.revoke",
		reveals: { admin: "released", privacy_officer: "released" },
	},
	{
		methods: "job.abort erasure.retrain",
		reveals: { admin: "released", privacy_officer: "released", data_scientist: "released" },
	},
	{
		methods: "job.list model.list budget.report",
		reveals: {
			admin: "released",
			privacy_officer: "released",
			data_scientist: "released",
			auditor: "released",
		},
	},

	// A personal model is exact. A data scientist gets it only if the job's statement says so.
	{ methods: "model.export model.predict", reveals: { admin: "exact", data_scientist: "released" } },
	// The owner also gets the metrics of gossip rounds and of personal models.
	{
		methods: "job.rounds job.figures job.report model.show",
		reveals: { admin: "exact", privacy_officer: "exact", data_scientist: "released", auditor: "released" },
	},
	// Both also name a lost file to an admin. `job.show` gives the owner the warnings about a file.
	{
		methods: "job.show job.status",
		reveals: { admin: "contents", privacy_officer: "exact", data_scientist: "released", auditor: "released" },
	},
	// The owner gets exact metrics, a trainer's scalars, and the findings of a study's trial.
	{
		methods: "model.evaluate job.curve inbox.list inbox.show",
		reveals: { admin: "exact", privacy_officer: "exact", auditor: "released" },
	},
	// The owner gets exact sizes, and counts of keys. Only an admin gets examples and the counts of missing cells.
	{
		methods: "data.list data.passes trainer.list trainer.show",
		reveals: { admin: "exact", privacy_officer: "exact", data_scientist: "public", auditor: "public" },
	},
	{
		methods: "data.show job.keys",
		reveals: { admin: "contents", privacy_officer: "exact", data_scientist: "public", auditor: "public" },
	},
	// The rows are the caller's own. Only an admin learns whether they were in the training data, or uses the mapping.
	{
		methods: "upload.validate upload.predict",
		reveals: { admin: "contents", data_scientist: "released" },
	},
	// Only an admin may name a file, whose values can be the names of subgroups.
	{
		methods: "model.validate model.validateExternal",
		reveals: { admin: "contents", privacy_officer: "exact" },
	},
	{ methods: "train.progress privacy.audit", reveals: { admin: "exact", privacy_officer: "exact" } },
	// A failing trainer's output may quote records, and only an admin gets it.
	{
		methods: "trainer.check",
		reveals: { admin: "contents", privacy_officer: "exact", data_scientist: "public" },
	},
	{ methods: "job.approve", reveals: { admin: "contents", privacy_officer: "exact" } },
	// Only an admin may name a file to `train.start`.
	{ methods: "job.submit train.start", reveals: { admin: "contents", data_scientist: "released" } },
	// The names of files may come from records.
	{ methods: "node.doctor", reveals: { admin: "contents", privacy_officer: "public", auditor: "public" } },
	{ methods: "disk.show disk.free backup.check trainer.trial", reveals: { admin: "exact" } },
	{
		methods:
			"data.add data.draft data.extend trainer.log train.continue train.open train.outline train.propose train.choices job.file data.match",
		reveals: { admin: "contents" },
	},
];

/** Each method with each role that may call it. Tests compare the registry with this, so a permission is granted twice. */
export const REVIEWED_CALLS = METHOD_REVIEWS.flatMap(({ methods, reveals }) =>
	methods
		.split(/\s+/)
		.flatMap((method) =>
			roles.flatMap((role) => (reveals[role] === undefined ? [] : { method, role, level: reveals[role] })),
		),
);
