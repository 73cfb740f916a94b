// The settings of ESLint for script/lint.
const { recommended } = require('@eslint/js').configs;
const globals = require('globals');

module.exports = [
  recommended,
  { languageOptions: { sourceType: 'script', globals: globals.browser } },
  { files: ['examples/**'], languageOptions: { sourceType: 'commonjs', globals: globals.node } },
];
