/** Words the actor of an audit entry, and says no more about who it was than the node checked. */
import { MLFLOW_ACTOR, parseActor } from "../audit/actor.ts";
import { quoted } from "./sentences.ts";

/** @param actor null or empty if the node itself acted */
export function actorText(actor: string | null): string {
	if (!actor) return "the node";
	const { kind, name } = parseActor(actor);
	if (kind === "owner") return "an unnamed administrator";
	if (kind === "token") return `the holder of token ${quoted(name)}`;
	// People can often edit their own name at the provider, so only the ID distinguishes them.
	return kind === "signed_in" ? actor : `${name} (name unverified)`;
}

/** Words the actor of a model's export. */
export function exporterText(actor: string): string {
	return actor === MLFLOW_ACTOR
		? `the node's upload to MLflow, or a token named ${quoted(actor)}`
		: actorText(actor);
}
