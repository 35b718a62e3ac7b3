/** Importing this module throws on a Node.js that is too old for the JavaScript interface. */
import { isNewEnough, MIN_NODE } from "./nodeVersion.mjs";

if (!isNewEnough())
	throw new Error(
		`althing needs Node.js ${MIN_NODE.join(".")} or newer, but this is ${process.versions.node}. Upgrade it. On Linux, \`npx --no node PROGRAM\` uses the Node.js that comes with the package.`,
	);
