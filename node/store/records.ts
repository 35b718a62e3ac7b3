/**
 * The records every node keeps: jobs, budgets, mechanism executions, participants, secure
 * computation sessions, models, compliance. Times are ISO 8601 in UTC, ids are chosen by the caller.
 */
import { z } from "zod";
import { CONTROL_STATES, LAWS } from "../../src/audit/declarations/laws.ts";

const time = z.iso.datetime();
const id = z.string().min(1).max(256);
const epsilon = z.number().min(0);
const delta = z.number().min(0).max(1);
/** Free-form facts. The component that writes them defines their shape. */
const facts = z.custom<Record<string, z.core.util.JSONType>>(isJsonObject, "must be a JSON object");

/** Accepts what `z.json()` does. That tries each type on each value, and would cost more than the rest of a round's write. */
function isJson(value: unknown): boolean {
	if (Array.isArray(value)) return Array.from(value).every(isJson);
	if (typeof value === "object") return value === null || isJsonObject(value);
	return typeof value === "string" || typeof value === "boolean" || Number.isFinite(value);
}

function isJsonObject(value: unknown): boolean {
	return z.core.util.isPlainObject(value) && Object.values(value).every(isJson);
}

export const trainingJobSchema = z.strictObject({
	id,
	name: z.string(),
	technique: z.string().min(1),
	privacyParameters: facts,
	dataSet: facts,
	modelConfig: facts,
	status: z.string().min(1),
	createdBy: z.string(),
	createdAt: time,
	startedAt: time.optional(),
	completedAt: time.optional(),
});

export const privacyBudgetSchema = z.strictObject({
	id,
	jobId: id.optional(),
	totalEpsilon: epsilon,
	totalDelta: delta,
	consumedEpsilon: epsilon,
	consumedDelta: delta,
	compositionMethod: z.string().min(1),
	allocation: z.record(z.string(), z.strictObject({ epsilon, delta })),
	createdAt: time,
	updatedAt: time,
});

export const mechanismExecutionSchema = z.strictObject({
	id,
	budgetId: id,
	mechanism: z.string().min(1),
	parameters: facts,
	epsilonConsumed: epsilon,
	deltaConsumed: delta,
	utilityMetrics: facts,
	durationMs: z.number().min(0),
	executedAt: time,
});

export const participantSchema = z.strictObject({
	id,
	jobId: id,
	peer: z.string().min(1),
	type: z.enum(["client", "server", "coordinator"]),
	connection: facts,
	dataCharacteristics: facts,
	participationRounds: z.int().min(0),
	status: z.string().min(1),
	registeredAt: time,
	lastSeenAt: time,
});

export const secureSessionSchema = z.strictObject({
	id,
	jobId: id,
	type: z.string().min(1),
	parties: z.array(z.string()),
	securityParameters: facts,
	resultHash: z.string().optional(),
	status: z.string().min(1),
	createdAt: time,
	completedAt: time.optional(),
});

export const modelSchema = z.strictObject({
	id,
	jobId: id,
	round: z.int().min(0),
	/** The hash of the parameters, which is also their key in the blob store. */
	parametersHash: z.string().regex(/^[0-9a-f]{64}$/),
	architecture: facts,
	metrics: facts,
	createdAt: time,
});

/** The state of one law's controls for a finished job. */
export const complianceRecordSchema = z.strictObject({
	id,
	jobId: id,
	regulation: z.enum(LAWS),
	/** The worst state among the controls. */
	status: z.enum(CONTROL_STATES),
	details: z.strictObject({
		catalogVersion: z.string(),
		controls: z.record(z.string(), z.enum(CONTROL_STATES)),
	}),
	/** Reassessing this many audit log entries reproduces the states and their findings. */
	auditTrail: z.strictObject({ logSize: z.int().min(0) }),
	/** The name of the token that filed the latest valid attestation, or null if there is none. */
	complianceOfficer: z.string().nullable(),
	/** When the log was verified, or null if verification failed. */
	verifiedAt: time.nullable(),
	/** The earliest expiry of a valid attestation, or null if there is none. */
	expiresAt: time.nullable(),
	createdAt: time,
});

export type ComplianceRecord = z.infer<typeof complianceRecordSchema>;
export type TrainingJob = z.infer<typeof trainingJobSchema>;
export type PrivacyBudget = z.infer<typeof privacyBudgetSchema>;
export type MechanismExecution = z.infer<typeof mechanismExecutionSchema>;
export type Participant = z.infer<typeof participantSchema>;
export type SecureSession = z.infer<typeof secureSessionSchema>;
export type Model = z.infer<typeof modelSchema>;
