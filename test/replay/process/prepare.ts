/** Prepares a process for the audit. It is loaded with `--import`, before any of the product's modules. */
import { registerHooks, syncBuiltinESMExports } from "node:module";
import { RateLimiter } from "#node/rpc/rateLimit.ts";
import { makeDeterministic } from "./randomness.ts";
import { runWorkersInline } from "./threads.ts";

/** Modules that are replaced, and for which importers. The first match counts. */
const REPLACED = [
	{ module: /node\/network\/libp2p\/index\.ts$/, importer: /\/node\//, by: "./network.ts" },
	{ module: /homomorphic\/sharedKey\.ts$/, importer: /\/techniques\/homomorphic\//, by: "./decryption.ts" },
	{ module: /persons\/drawRows\.ts$/, importer: /^(?!.*\/test\/replay\/)/, by: "./drawnRows.ts" },
	{ module: /batches\/geometricSkips\.ts$/, importer: /\/personBatches\.ts$/, by: "./personSkips.ts" },
	{
		module: /\/(geometricSkips|plannedBatches|split)\.ts$/,
		importer: /\/(streamedPass|personBatches)\.ts$/,
		by: "./streamedDraws.ts",
	},
	{ module: /coordinator\/coordinator\.ts$/, importer: /\/protocols\/aggregation\//, by: "./arrivals.ts" },
];

makeDeterministic();
runWorkersInline();
syncBuiltinESMExports();
// Its buckets would never refill under a stopped calendar.
RateLimiter.prototype.take = () => 0;
// Every node that starts listens for signals.
process.setMaxListeners(0);
registerHooks({
	resolve(specifier, context, next) {
		const resolved = next(specifier, context);
		const replaced = REPLACED.find(
			({ module, importer }) => module.test(resolved.url) && importer.test(context.parentURL ?? ""),
		);
		return replaced === undefined ? resolved : next(new URL(replaced.by, import.meta.url).href, context);
	},
});
