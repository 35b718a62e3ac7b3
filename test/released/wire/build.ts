/** Describes the wire of the checkout in a folder, which may be an earlier commit's. */
import { createHash } from "node:crypto";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { z } from "zod";
import { decodeCanonical, toHex } from "#crypto/encoding/cbor.ts";
import type { Charter } from "#protocols/federation/index.ts";
import type { Technique } from "#src/jobs/technique.ts";

/** The file and variable of each schema that reads what peers send. */
export const SCHEMAS = {
	federation: ["protocols/federation/messages.ts", "federationMessageSchema"],
	agreement: ["protocols/agreement/messages.ts", "agreementMessageSchema"],
	aggregation: ["protocols/aggregation/wire/messages.ts", "aggregationMessageSchema"],
	"fast session": ["protocols/aggregation/fast/messages.ts", "fastMessageSchema"],
	"cohort tree": ["protocols/aggregation/hierarchy/messages.ts", "treeMessageSchema"],
	training: ["protocols/training/messages.ts", "trainingMessageSchema"],
	gossip: ["protocols/gossip/messages.ts", "gossipMessageSchema"],
	mpc: ["protocols/mpc/messages.ts", "mpcMessageSchema"],
	"mpc rounds": ["protocols/mpc/rounds/messages.ts", "roundMessageSchema"],
	psi: ["protocols/psi/messages.ts", "psiMessageSchema"],
	"multi-party psi": ["protocols/psi/many/messages.ts", "manyMessageSchema"],
	keys: ["protocols/threshold/messages.ts", "keyMessageSchema"],
	"key requests": ["protocols/threshold/requests/messages.ts", "keyRequestMessageSchema"],
	witnessing: ["protocols/audit/witnessing/messages.ts", "witnessMessageSchema"],
	"reconciliation question": ["protocols/audit/reconciliation/messages.ts", "questionSchema"],
	"reconciliation answer": ["protocols/audit/reconciliation/messages.ts", "answerSchema"],
	"absence question": ["node/jobs/runtime/absences.ts", "questionSchema"],
	"absence answer": ["node/jobs/runtime/absences.ts", "answerSchema"],
	"error report": ["node/jobs/runtime/trainerErrors.ts", "reportSchema"],
	offers: ["protocols/offers/messages.ts", "offerMessageSchema"],
	"missed jobs question": ["protocols/recovery/messages.ts", "questionSchema"],
	"missed jobs answer": ["protocols/recovery/messages.ts", "answerSchema"],
	"dial-back answer": ["node/federation/dialBack.ts", "answerSchema"],
	"link report": ["node/federation/links/linkReports.ts", "reportSchema"],
	"offered schema": ["src/data/schema.ts", "registeredSchemaShape"],
} as const;

export type Digests = Readonly<Record<string, string>>;

const load = (root: string, path: string) => import(pathToFileURL(join(root, path)).href);

function digestOf(value: unknown): string {
	return createHash("sha256").update(JSON.stringify(value)).digest("hex").slice(0, 16);
}

/** Covers keys, types, ranges and defaults, but neither descriptions nor refinements. */
export function schemaDigest(schema: z.ZodType): string {
	const shape = z.toJSONSchema(schema, {
		io: "input",
		unrepresentable: "any",
		metadata: z.registry(),
		override: ({ zodSchema: { _zod }, jsonSchema }) => {
			// The length of a byte string appears only in its error text.
			if (_zod.def.type === "custom") jsonSchema.title = String(_zod.def.error?.({} as never));
		},
	});
	return digestOf(shape);
}

/** Returns a digest of the frame types, of each message schema, and of the schema of each technique's jobs. */
export async function schemaDigests(root: string): Promise<Digests> {
	const { FRAME } = await load(root, "node/network/libp2p/wire/frames.ts");
	const digests: Record<string, string> = { frames: digestOf(FRAME) };
	for (const [name, [path, variable]] of Object.entries(SCHEMAS))
		if (existsSync(join(root, path))) digests[name] = schemaDigest((await load(root, path))[variable]);
	const techniques: Record<string, Technique> = await load(root, "src/catalog/allTechniques.ts");
	for (const { name, modelKinds, alone, schema, forms = { schema } } of Object.values(techniques))
		if (!alone)
			digests[`job ${name}${modelKinds ? ` ${modelKinds[0]}` : ""}`] = digestOf(
				Object.values(forms).map(schemaDigest),
			);
	return digests;
}

/** Returns the hashes of a signed job and of its plan for all members. Nodes that disagree on them share no session. */
export async function jobHashes(root: string, signed: Uint8Array, charter: Charter) {
	const { checkSignedJob, resolveSpecification } = await load(root, "src/catalog/specification.ts");
	const { techniqueOf } = await load(root, "src/catalog/techniques.ts");
	const { requireCharter } = await load(root, "node/jobs/admission/charterFloor.ts");
	const spec = resolveSpecification(checkSignedJob(decodeCanonical(signed)));
	const technique: Technique = techniqueOf(spec);
	const who = requireCharter(spec, charter);
	const { hash } = technique.jobPlan(spec, who, technique.plan(spec, who));
	return { spec: toHex(technique.hash(spec)), plan: toHex(hash) };
}
