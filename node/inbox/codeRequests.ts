/** Describes code that came with a job to the person who decides whether it may run. */

import { AlthingError } from "../../crypto/error.ts";
import type { PeerId } from "../../crypto/primitives/identity.ts";
import type { CodeRequest, CodeReview } from "../api/jobs/trainers.ts";
import type { InboxDetail, InboxItem } from "../api/operations/inbox.ts";

const WARNING =
	"Isolation does not make hostile code private: it can still encode records in its model or its updates.";
const BRIEF = { name: "Code", text: "The requester's code will read your records. Have it reviewed first." };
/** Code cannot run before it is approved, so the node cannot know this yet. */
const UNTRIED =
	"If this version changes the records or features, the job's approval fails with the error data.changed. The operator then runs `althing data rm` and `althing data add` for the dataset, which keeps its budget, and you approve again.";

export function codeItem(
	{ id, name, code, submitter, askedAt }: CodeRequest,
	nameOf: (peer: PeerId) => string,
): InboxItem {
	const summary = `version ${code.slice(0, 12)} of trainer ${name}`;
	return { id, kind: "code", title: name, askedBy: nameOf(submitter), askedAt, summary };
}

export async function codeRequest(
	request: CodeRequest,
	nameOf: (peer: PeerId) => string,
): Promise<InboxDetail> {
	const code = await request.review();
	const facts = [{ name: "Hash", text: request.code }];
	return { ...codeItem(request, nameOf), facts, stated: [], warnings: [WARNING], decisions: [], code };
}

/**
 * Adds a job's code to its request, or the reason why the code cannot be shown.
 * @param unregistered the job's dataset, if this node does not have it
 */
export async function withCode(
	request: InboxDetail,
	review: Promise<CodeReview | undefined>,
	unregistered: string | undefined,
): Promise<InboxDetail> {
	let code: CodeReview | undefined;
	try {
		code = await review;
	} catch (error) {
		if (!(error instanceof AlthingError)) throw error;
		return { ...request, refusal: error.message };
	}
	if (code === undefined) return request;

	const brief = request.brief && [...request.brief, BRIEF];
	const shown = { ...request, ...(brief && { brief }), code, warnings: [WARNING, ...request.warnings] };
	if (unregistered === undefined)
		return code.request === undefined ? shown : { ...shown, warnings: [...shown.warnings, UNTRIED] };
	const approve =
		code.request && `approve the code with \`althing trainer approve ${code.request.slice(0, 12)}\`, and `;
	const register = `have the operator run \`althing data add ${unregistered} trainer://${code.trainer}\``;
	return { ...shown, refusal: `${request.refusal}. First ${approve ?? ""}${register}` };
}
