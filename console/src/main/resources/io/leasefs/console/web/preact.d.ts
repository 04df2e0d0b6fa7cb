// The master serves preact.js from the Preact WebJar.
export * from "preact";
