// The JavaScript interface. Node.js links all modules before it runs the check, so none may import a newer function by name.
import "./refuseOldNode.mjs";

export * from "../dist/index.js";
