/** The lists of techniques that a node starts with. */

/**
 * What a node allows if its node.yaml has no `policy.techniques`. Never add to this list: an upgrade would then allow
 * a technique that no operator chose.
 */
export const UNWRITTEN_TECHNIQUES: readonly string[] = Object.freeze([
	"federated_learning",
	"query",
	"differential_privacy",
	"vertical_learning",
	"secure_mpc",
]);

/** What `althing init` writes into a new node.yaml. */
export const INITIAL_TECHNIQUES: readonly string[] = [...UNWRITTEN_TECHNIQUES, "study", "local_training"];
