/** The error codes in the source, with the HTTP status and exit code that each one maps to. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { AlthingError } from "../../crypto/error.ts";
import { problemOf } from "../../node/api/http/problems.ts";
import { exitCodeOf } from "../../node/cli/common/exitCodes.ts";
import { methods } from "../../node/rpc/methods/index.ts";
import { code, paragraphs, table } from "./format.ts";

/** The subject of each area, which is the part of a code before the dot. */
const AREAS: Readonly<Record<string, string>> = {
	aggregation: "Secure aggregation.",
	agreement: "The members' agreement to run a job.",
	alert: "Alerts and notification routes.",
	analysis: "Forecasts, privacy-utility sweeps and empirical privacy audits.",
	approval: "Standing approvals.",
	audit: "The audit log, its bundles and its proofs.",
	backup: "Backup and restore.",
	budget: "Privacy budgets and their ledger.",
	circuits: "Garbled circuits and oblivious transfer.",
	cli: "The command line: an unexpected failure, or a wait that timed out.",
	cluster: "Passes on the organization's Ray cluster.",
	compliance: "Compliance controls, attestations, reports and erasure.",
	compression: "Compression of model updates.",
	config: "The node's configuration file.",
	crypto: "Cryptographic primitives and their self-tests.",
	dashboard: "The dashboard.",
	data: "Reading and registering datasets and their schemas.",
	decision: "BFT consensus.",
	egress: "Outgoing connections to alert receivers and other integrations.",
	encoding: "Canonical encoding of signed and stored data.",
	encryption: "Homomorphic encryption.",
	encoder: "Pretrained encoders for text and images.",
	evaluation: "Model evaluation.",
	expression: "Expressions that select a cohort or derive a column.",
	federation: "Membership, tickets and the charter.",
	file: "The folders whose files the dashboard offers.",
	gossip: "Gossip training.",
	health: "The listener for health checks and metrics.",
	inbox: "Requests that await approval.",
	job: "Job files, job planning and job states.",
	keys: "The federation's threshold key.",
	keystore: "The node's own keys and their passphrase.",
	learning: "Model definitions, model files and training backends.",
	lifecycle: "Starting and stopping the node.",
	mlflow: "The MLflow integration.",
	model: "Stored models, export and prediction.",
	mpc: "Secure multi-party computation.",
	network: "Connections between nodes.",
	node: "The node's process.",
	offers: "Dataset schemas that members publish.",
	opening: "Requests for threshold decryption.",
	policy: "Refusals by your organization's policy.",
	privacy: "Differential privacy mechanisms, accounting and planning.",
	study: "Studies: their formulas, disclosure guards and fits.",
	psi: "Private set intersection.",
	query: "Differentially private queries.",
	recovery: "The jobs that a restored member has missed.",
	robustness: "Byzantine-robust aggregation.",
	rpc: "The admin RPC: connection, authentication and request format.",
	schedule: "Jobs that repeat within a yearly budget.",
	seal: "Files that are encrypted to the federation.",
	sharing: "Secret sharing.",
	store: "The node's journal and storage.",
	threshold: "Threshold signatures and decryption.",
	token: "Access tokens.",
	train: "The `althing train` command.",
	trainer: "Custom trainers.",
	training: "Training rounds.",
	tuning: "Private hyperparameter tuning.",
	upload: "Files that a caller sends for a validation or for predictions.",
	usage: "Incorrect use of the command line.",
	vertical: "Vertical federated learning.",
	workers: "Worker threads and their limits.",
};

/** The code of a study's refusal may be followed by the variant of its sentence. */
const LITERAL = /"([a-z]+\.[a-z_]+)(?:\/[a-z_]+)?"/g;
/** Every code in these areas is an error, but most reach the constructor through a variable. */
const INDIRECT = /^(policy|config)\./;

function sourceText(): string {
	const root = join(import.meta.dirname, "../..");
	return globSync("{crypto,src,protocols,node}/**/*.ts", { cwd: root })
		.map((file) => readFileSync(join(root, file), "utf8"))
		.join("\n");
}

const literalsIn = (text: string) => [...text.matchAll(LITERAL)].map(([, literal = ""]) => literal);

/** Returns the codes that errors are created with, that RPC methods declare, or that have their own status or exit code. */
function errorCodes(source: string): string[] {
	const constants = new Map(
		[...source.matchAll(/const ([A-Z_]+) = ("[^"]+")/g)].map(([, name, value = ""]) => [name, value]),
	);
	const firstArguments = [
		...source.matchAll(/(?:new AlthingError|new StoreFailure|\bdecodeRecord)\(\s*([^,]+),/g),
	].map(([, argument = ""]) => constants.get(argument) ?? argument);
	const refusals = source.match(/createRefusal\(\s*"[^"]+"/g) ?? [];
	const mapped = source.match(/"[a-z_.]+": (exitCodes\.|EXIT\.|[45]\d\d,)/g) ?? [];
	const found = new Set([
		...literalsIn([...firstArguments, ...refusals, ...mapped].join()),
		...literalsIn(source).filter((literal) => INDIRECT.test(literal)),
		...[...methods.values()].flatMap(({ errors = [] }) => errors),
	]);
	return [...found].sort();
}

/** @throws Error if an area has no entry in `AREAS` */
export function errorSections(): string {
	const byArea = Map.groupBy(errorCodes(sourceText()), (errorCode) => errorCode.split(".")[0]!);
	const row = (errorCode: string) => {
		const error = new AlthingError(errorCode, "");
		return [code(errorCode), String(problemOf(error).status), String(exitCodeOf(error))];
	};
	return paragraphs(
		[...byArea].flatMap(([area, errors]) => {
			const subject = AREAS[area];
			if (subject === undefined)
				throw new Error(`Describe the error area "${area}" in ${import.meta.filename}.`);
			return [`## ${area}`, subject, table(["Code", "HTTP status", "Exit code"], errors.map(row))];
		}),
	);
}
